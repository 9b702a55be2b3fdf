# Written by "atoll topology export"; the next export replaces this file.
#
#   openssl rand -hex 32 |
#     kubectl create secret generic three-regions --from-file=key=/dev/stdin
#   kubectl apply -f kubernetes.yaml
#   kubectl exec three-regions-0 -- atoll status
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "three-regions-b8138dd228801efb"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
immutable: true
data:
  topology.yaml: |
    # Written by "atoll topology export"; the next export replaces this file.
    name: three-regions
    regions:
      - us-east-1
      - eu-west-1
      - ap-northeast-1
    replication-factor: 3
    network:
      latency: aws
    hosts:
      us-east-1-a: three-regions-us-east-1-0.three-regions-nodes
      us-east-1-b: three-regions-us-east-1-1.three-regions-nodes
      us-east-1-c: three-regions-us-east-1-2.three-regions-nodes
      eu-west-1-a: three-regions-eu-west-1-0.three-regions-nodes
      eu-west-1-b: three-regions-eu-west-1-1.three-regions-nodes
      eu-west-1-c: three-regions-eu-west-1-2.three-regions-nodes
      ap-northeast-1-a: three-regions-ap-northeast-1-0.three-regions-nodes
      ap-northeast-1-b: three-regions-ap-northeast-1-1.three-regions-nodes
      ap-northeast-1-c: three-regions-ap-northeast-1-2.three-regions-nodes
---
apiVersion: v1
kind: Service
metadata:
  name: "three-regions-nodes"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  clusterIP: None
  # Nodes must find each other to become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
    app.kubernetes.io/component: node
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "three-regions-us-east-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  serviceName: "three-regions-nodes"
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "us-east-1"
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
        app.kubernetes.io/instance: "three-regions"
        app.kubernetes.io/component: node
        atoll/region: "us-east-1"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: atoll
          image: "atoll"
          imagePullPolicy: IfNotPresent
          args: [agent, /etc/atoll/topology.yaml, --host, $(POD_NAME).three-regions-nodes,
            --data, /data/node]
          readinessProbe:
            exec: {command: [test, -e, /data/node/ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          # Probes the agent, so that a fault can keep the node down. Ports differ by pod.
          livenessProbe:
            exec:
              command: [bash, -c, ': </dev/tcp/127.0.0.1/$((8700 + ${POD_NAME##*-}))']
            timeoutSeconds: 5
            failureThreshold: 6
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: ATOLL_HOSTS_KEY
              valueFrom: {secretKeyRef: {name: "three-regions", key: key}}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: topology, mountPath: /etc/atoll, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: topology, configMap: {name: "three-regions-b8138dd228801efb"}}
        - {name: tmp, emptyDir: {}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: atoll
              app.kubernetes.io/instance: "three-regions"
              app.kubernetes.io/component: node
              atoll/region: "us-east-1"
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "three-regions-us-east-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "us-east-1"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "three-regions-eu-west-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  serviceName: "three-regions-nodes"
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "eu-west-1"
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
        app.kubernetes.io/instance: "three-regions"
        app.kubernetes.io/component: node
        atoll/region: "eu-west-1"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: atoll
          image: "atoll"
          imagePullPolicy: IfNotPresent
          args: [agent, /etc/atoll/topology.yaml, --host, $(POD_NAME).three-regions-nodes,
            --data, /data/node]
          readinessProbe:
            exec: {command: [test, -e, /data/node/ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          # Probes the agent, so that a fault can keep the node down. Ports differ by pod.
          livenessProbe:
            exec:
              command: [bash, -c, ': </dev/tcp/127.0.0.1/$((8703 + ${POD_NAME##*-}))']
            timeoutSeconds: 5
            failureThreshold: 6
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: ATOLL_HOSTS_KEY
              valueFrom: {secretKeyRef: {name: "three-regions", key: key}}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: topology, mountPath: /etc/atoll, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: topology, configMap: {name: "three-regions-b8138dd228801efb"}}
        - {name: tmp, emptyDir: {}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: atoll
              app.kubernetes.io/instance: "three-regions"
              app.kubernetes.io/component: node
              atoll/region: "eu-west-1"
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "three-regions-eu-west-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "eu-west-1"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "three-regions-ap-northeast-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  serviceName: "three-regions-nodes"
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "ap-northeast-1"
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
        app.kubernetes.io/instance: "three-regions"
        app.kubernetes.io/component: node
        atoll/region: "ap-northeast-1"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: atoll
          image: "atoll"
          imagePullPolicy: IfNotPresent
          args: [agent, /etc/atoll/topology.yaml, --host, $(POD_NAME).three-regions-nodes,
            --data, /data/node]
          readinessProbe:
            exec: {command: [test, -e, /data/node/ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          # Probes the agent, so that a fault can keep the node down. Ports differ by pod.
          livenessProbe:
            exec:
              command: [bash, -c, ': </dev/tcp/127.0.0.1/$((8706 + ${POD_NAME##*-}))']
            timeoutSeconds: 5
            failureThreshold: 6
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: ATOLL_HOSTS_KEY
              valueFrom: {secretKeyRef: {name: "three-regions", key: key}}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: topology, mountPath: /etc/atoll, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: topology, configMap: {name: "three-regions-b8138dd228801efb"}}
        - {name: tmp, emptyDir: {}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: atoll
              app.kubernetes.io/instance: "three-regions"
              app.kubernetes.io/component: node
              atoll/region: "ap-northeast-1"
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "three-regions-ap-northeast-1"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: node
      atoll/region: "ap-northeast-1"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "three-regions"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  serviceName: "three-regions"
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: "three-regions"
      app.kubernetes.io/component: attach
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
        app.kubernetes.io/instance: "three-regions"
        app.kubernetes.io/component: attach
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: atoll
          image: "atoll"
          imagePullPolicy: IfNotPresent
          args: [up, /etc/atoll/topology.yaml, --attach, --listen, 0.0.0.0]
          # The gateway listens before any node serves.
          startupProbe:
            exec:
              command: [grep, -q, '"phase": *"ready"',
                /data/three-regions/cluster.json]
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          readinessProbe:
            tcpSocket: {port: 8000}
            periodSeconds: 2
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: ATOLL_HOSTS_KEY
              valueFrom: {secretKeyRef: {name: "three-regions", key: key}}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: topology, mountPath: /etc/atoll, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: topology, configMap: {name: "three-regions-b8138dd228801efb"}}
        - {name: tmp, emptyDir: {}}
---
apiVersion: v1
kind: Service
metadata:
  name: "three-regions"
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
spec:
  selector:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: "three-regions"
    app.kubernetes.io/component: attach
  ports:
    - {name: gateway, port: 8000}
    - {name: region-us-east-1, port: 8001}
    - {name: region-eu-west-1, port: 8002}
    - {name: region-ap-northeast-1, port: 8003}
