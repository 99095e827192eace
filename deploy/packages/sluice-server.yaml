name: sluice-server
arch: all
platform: linux
version: ${VERSION}
section: admin
maintainer: Sluice
description: |
  Scheduler server of Sluice
  Its unit, account and settings. Nothing starts before /etc/sluice/server.env is filled in.
homepage: https://github.com/sluice-project/sluice
license: Apache-2.0
rpm:
  buildhost: localhost # the real name would make builds differ
overrides:
  deb:
    depends: ["sluice (= ${PACKAGE_VERSION})", "systemd | systemd-standalone-sysusers | passwd"]
  rpm:
    depends: ["sluice = ${PACKAGE_VERSION}", systemd]
contents:
  - {src: deploy/systemd/sluice-server.service, dst: /lib/systemd/system/sluice-server.service, packager: deb, file_info: {mode: 0644}}
  - {src: deploy/systemd/sluice-server.service, dst: /usr/lib/systemd/system/sluice-server.service, packager: rpm, file_info: {mode: 0644}}
  - {src: deploy/systemd/sysusers.conf, dst: /usr/lib/sysusers.d/sluice.conf, file_info: {mode: 0644}}
  - {src: deploy/packages/server.env, dst: /etc/sluice/server.env, type: config|noreplace, file_info: {mode: 0600}}
scripts:
  postinstall: deploy/packages/server.postinst
  preremove: deploy/packages/server.prerm
  postremove: deploy/packages/server.postrm
