apiVersion: v2
name: operator
description: An operator whose CRD is a template, so that `helm uninstall` deletes it with all custom resources.
version: 1.0.0
