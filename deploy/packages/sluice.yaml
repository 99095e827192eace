# The program, for desks and for the other two packages.
name: sluice
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: admin
maintainer: Sluice
description: |
  Directs GPUs and ASICs to whatever pays best
  Scheduler, agent and command line of Sluice in one program.
homepage: https://github.com/sluice-project/sluice
license: Apache-2.0
rpm:
  buildhost: localhost # the real name would make builds differ
overrides:
  deb:
    depends: ["libc6 (>= ${GLIBC})"]
  rpm:
    depends: ["glibc >= ${GLIBC}"]
contents:
  - {src: "${WORK}/${ARCH}/sluice", expand: true, dst: /usr/bin/sluice, file_info: {mode: 0755}}
  - {src: "${WORK}/${ARCH}/sluice-slurm", expand: true, dst: /usr/bin/sluice-slurm, file_info: {mode: 0755}}
  - {src: "${WORK}/sluice.bash", expand: true, dst: /usr/share/bash-completion/completions/sluice, file_info: {mode: 0644}}
  - {src: "${WORK}/_sluice", expand: true, dst: /usr/share/zsh/vendor-completions/_sluice, packager: deb, file_info: {mode: 0644}}
  - {src: "${WORK}/_sluice", expand: true, dst: /usr/share/zsh/site-functions/_sluice, packager: rpm, file_info: {mode: 0644}}
  - {src: "${WORK}/man/*.gz", expand: true, dst: /usr/share/man/man1/, file_info: {mode: 0644}}
  - {src: "${WORK}/docs", expand: true, dst: /usr/share/doc/sluice, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/sluice/copyright, file_info: {mode: 0644}}
  - {src: deploy/monitoring, dst: /usr/share/doc/sluice/monitoring, type: tree}
