# The program, for desks and for the other two packages.
name: sluice
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: admin
maintainer: Sluice <maintainers@sluice-project.example>
description: |
  Directs GPUs and ASICs to whatever pays best
  Scheduler, agent and command line of Sluice in one program.
homepage: https://github.com/sluice-project/sluice
license: Apache-2.0
mtime: ${MTIME}
depends: ["libc6 (>= ${GLIBC})"]
contents:
  - {src: "${WORK}/sluice", dst: /usr/bin/sluice, file_info: {mode: 0755}}
  - {src: "${WORK}/sluice-slurm", dst: /usr/bin/sluice-slurm, file_info: {mode: 0755}}
  - {src: "${WORK}/sluice.bash", dst: /usr/share/bash-completion/completions/sluice, file_info: {mode: 0644}}
  - {src: "${WORK}/_sluice", dst: /usr/share/zsh/vendor-completions/_sluice, file_info: {mode: 0644}}
  - {src: "${WORK}/man/*.gz", dst: /usr/share/man/man1/, file_info: {mode: 0644}}
  - {src: "${WORK}/docs", dst: /usr/share/doc/sluice, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/sluice/copyright, file_info: {mode: 0644}}
  - {src: deploy/monitoring, dst: /usr/share/doc/sluice/monitoring, type: tree}
