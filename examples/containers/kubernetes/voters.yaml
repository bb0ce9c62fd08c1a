# SPDX-License-Identifier: GPL-2.0-or-later
#
# Three voters, each with a keeper of the table "config" and an HTTP gateway

# Voters must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: dmring-voters
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: dmring-voter}
---
# HTTP clients get a cluster IP, because DNS caches keep the addresses of pods that are gone.
apiVersion: v1
kind: Service
metadata:
  name: dmring
spec:
  selector: {app: dmring-voter}
  ports:
    - {name: http, port: 7780}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dmring
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: dmring-voter}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dmring
spec:
  serviceName: dmring-voters
  replicas: 3
  podManagementPolicy: Parallel  # one voter alone is never ready
  selector:
    matchLabels: {app: dmring-voter}
  template:
    metadata:
      labels: {app: dmring-voter}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 65
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor  # count only the nodes that can run a voter
          labelSelector:
            matchLabels: {app: dmring-voter}
      containers:
        - name: dmring
          image: dmring
          command: [dmring-host, up, --gateway, fleet, listen, "[::]:7780",
                    token, /etc/dmring/token, table, config]
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:  # no CPU limit: a throttled host delays the whole ring
            requests: {cpu: 250m, memory: 256Mi}
          startupProbe:
            httpGet: {port: 7780, path: "/?live"}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {port: 7780, path: "/?live"}
            timeoutSeconds: 6
          readinessProbe:
            httpGet: {port: 7780, path: "/?ready"}
            # The next voter must not stop before DNS has this one's address; CoreDNS caches for
            # 30 s. minReadySeconds would not delay a node's drain, nor every "Parallel" rollout.
            initialDelaySeconds: 35
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop:  # serve until all nodes have stopped routing the cluster IP to this pod
              exec: {command: [sleep, "5"]}
          volumeMounts:
            - {name: conf, mountPath: /etc/dmring.conf, subPathExpr: $(POD).conf, readOnly: true}
            - {name: secrets, mountPath: /etc/dmring, readOnly: true}
            - {name: state, mountPath: /var/lib/dmring}
            - {name: run, mountPath: /run/dmring}
            - {name: bodies, mountPath: /var/tmp}
      volumes:
        - {name: conf, configMap: {name: dmring}}
        - {name: secrets, secret: {secretName: dmring, defaultMode: 288}}  # 0440
        - {name: run, emptyDir: {}}
        - {name: bodies, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
