apiVersion: v2
name: caisson
description: A container registry that stays up when a server dies
type: application
# Both are the program's version, from CMakeLists.txt.
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.27.0-0"
keywords: [registry, oci, containers]
