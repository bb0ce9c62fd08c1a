# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [config.yaml, voters.yaml, application.yaml]
images:
  - name: dmring
    newName: dmring  # the name under which your cluster finds the image
    newTag: 2.0.0
  - name: dmring-echo
    newName: dmring-echo
    newTag: "1"
