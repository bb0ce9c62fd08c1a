# SPDX-License-Identifier: GPL-2.0-or-later
#
# An application whose pods come and go. Each pod has a host without a vote.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: echo
spec:
  replicas: 2
  selector:
    matchLabels: {app: echo}
  template:
    metadata:
      labels: {app: echo}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # A sidecar: it is ready before the application starts, and stops after it.
        - name: dmring
          image: dmring
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          startupProbe:
            exec: {command: [ringctl, host, ready]}
            periodSeconds: 1
            timeoutSeconds: 6
            failureThreshold: 300
          readinessProbe:  # it counts for the whole pod, so the application needs no ringctl
            exec: {command: [ringctl, host, ready, ring, fleet]}
            timeoutSeconds: 6
          livenessProbe:
            exec: {command: [ringctl, host, live]}
            timeoutSeconds: 6
          volumeMounts:
            - {name: conf, mountPath: /etc/dmring.conf, subPath: application.conf, readOnly: true}
            - {name: secrets, mountPath: /etc/dmring, readOnly: true}
            - {name: state, mountPath: /var/lib/dmring}
            - {name: run, mountPath: /run/dmring}
            - {name: socket, mountPath: /run/dmring-apps}
      containers:
        # Your program. It gets only the applications' socket, and not the key.
        - name: echo
          image: dmring-echo
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            runAsUser: 1000
          resources:
            requests: {cpu: 50m, memory: 32Mi}
          volumeMounts:
            - {name: socket, mountPath: /run/dmring-apps, readOnly: true}
      volumes:
        - {name: conf, configMap: {name: dmring}}
        - name: secrets
          secret:
            secretName: dmring
            defaultMode: 288  # 0440
            items: [{key: key, path: key}]  # not the gateways' token
        - {name: state, emptyDir: {}}
        - {name: run, emptyDir: {}}
        - {name: socket, emptyDir: {}}
