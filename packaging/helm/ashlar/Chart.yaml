apiVersion: v2
name: ashlar
description: A distributed key-value store in the style of Amazon's Dynamo
type: application
version: 1.0.0
appVersion: 1.0.0
kubeVersion: ">= 1.25.0-0"
