apiVersion: v2
name: ashlar
description: A distributed key-value store in the style of Amazon's Dynamo
type: application
version: 0.16.0
appVersion: 0.16.0
kubeVersion: ">= 1.25.0-0"
