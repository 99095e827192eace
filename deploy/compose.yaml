# Three servers on one machine, to see one fail:
#   docker compose -f deploy/compose.yaml up
# The image comes from `make packages`: skopeo copy oci-archive:FILE docker-daemon:sluice:latest
# On machines of their own servers are set up by `sluice cluster init`.
#
# The first admin's token, and the address for the command line beside it:
#   docker compose -f deploy/compose.yaml exec s1 sluice status
name: sluice

x-server: &server
  image: ${SLUICE_IMAGE:-sluice:latest}
  command: [server]
  restart: always # s2 and s3 wait for the authority that s1 makes
  volumes: ["data:/var/lib/sluice"]

x-settings: &settings
  SLUICE_GRPC: 0.0.0.0:7070
  SLUICE_RAFT: 0.0.0.0:7071
  SLUICE_HTTP: 0.0.0.0:7080
  SLUICE_CA_DIR: /var/lib/sluice/ca
  # For `exec`, where the command line finds everything:
  SLUICE_ADDR: s1:7070,s2:7070,s3:7070
  SLUICE_CACERT: /var/lib/sluice/ca/ca.pem
  SLUICE_TOKEN_FILE: /var/lib/sluice/s1/admin-token

services:
  s1:
    <<: *server
    environment: {<<: *settings, SLUICE_ID: s1, SLUICE_ADVERTISE: s1, SLUICE_DATA_DIR: /var/lib/sluice/s1, SLUICE_BOOTSTRAP: "true"}
    ports: ["127.0.0.1:7080:7080", "127.0.0.1:7070:7070"]
  s2:
    <<: *server
    environment: {<<: *settings, SLUICE_ID: s2, SLUICE_ADVERTISE: s2, SLUICE_DATA_DIR: /var/lib/sluice/s2, SLUICE_JOIN: "s1:7070,s3:7070"}
  s3:
    <<: *server
    environment: {<<: *settings, SLUICE_ID: s3, SLUICE_ADVERTISE: s3, SLUICE_DATA_DIR: /var/lib/sluice/s3, SLUICE_JOIN: "s1:7070,s2:7070"}

volumes: {data: }
