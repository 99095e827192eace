apiVersion: v2
name: sluice
description: Mines on the GPUs that Kubernetes has not allocated
home: https://github.com/sluice-project/sluice
# `make packages` sets both versions.
version: 0.0.0
appVersion: 0.0.0
