# Three nodes on Kubernetes. docs/operating/install.md says how to begin and replace; this file is applied whole,
# with the virus scanner for photos:
#   kubectl apply --filename rakit.yaml --filename scanner.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: rakit
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rakit
  namespace: rakit
automountServiceAccountToken: false
---
# Settings are the same for all pods; what differs (names under which they are reached) comes by variables in the StatefulSet.
apiVersion: v1
kind: ConfigMap
metadata:
  name: rakit
  namespace: rakit
data:
  rakit.toml: |
    [node]
    name = "set by RAKIT_NODE_NAME"
    data = "/var/lib/rakit/data"

    [listeners.public]
    address = "0.0.0.0:8080"
    url = "http://set-by-variable:8080"

    [listeners.officer]
    address = "0.0.0.0:8081"
    url = "https://set-by-variable:8081"

    [listeners.peer]
    address = "0.0.0.0:8082"
    advertised = "set-by-variable:8082"

    [listeners.ops]
    address = "127.0.0.1:8083"
    url = "http://127.0.0.1:8083"

    [tls]
    ca = "/var/lib/rakit/tls/ca.pem"
    peer_certificate = "/var/lib/rakit/tls/peer.pem"
    peer_key = "/var/lib/rakit/tls/peer-key.pem"
    server_certificate = "/var/lib/rakit/tls/server.pem"
    server_key = "/var/lib/rakit/tls/server-key.pem"

    [scanner]
    address = "tcp:rakit-scanner.rakit.svc:3310"

    [telemetry]
    format = "json"
  # What a new volume gets, once: certificates and data of its number, or a place in the cluster by invitation. A volume that was
  # lost gets nothing by itself: a node with an old number and no memory could vote twice.
  prepare: |
    #!/usr/bin/env bash
    set -euo pipefail
    home=/var/lib/rakit
    # An interrupted join resumes below.
    if [ -d "$home/data" ] && [ ! -e "$home/tls.joining" ]; then exit 0; fi
    if [ -e "/seed/$RAKIT_NODE_NAME.tar.gz" ]; then
        # In its place only when all of it is there: an interrupted attempt is begun anew.
        rm -rf "$home/incoming" "$home/tls"
        mkdir "$home/incoming"
        tar --extract --gzip --no-same-owner --directory "$home/incoming" --file "/seed/$RAKIT_NODE_NAME.tar.gz"
        mv "$home/incoming/tls" "$home/incoming/data" "$home"
        rm -rf "$home/incoming"
        exit 0
    fi
    if [ -e "/invitation/$RAKIT_NODE_NAME.json" ]; then
        exec rakit join --invitation "/invitation/$RAKIT_NODE_NAME.json" --config /etc/rakit/rakit.toml \
            --host "$RAKIT_NODE_NAME.rakit-peers.rakit.svc" --host localhost --host 127.0.0.1
    fi
    echo "$RAKIT_NODE_NAME has no data and neither seed nor invitation: replace it (docs/operating/lost-node.md)" >&2
    exit 5
---
# Names of the pods, for each other and for proxies in front; they are needed before anybody is ready.
apiVersion: v1
kind: Service
metadata:
  name: rakit-peers
  namespace: rakit
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: rakit
  ports:
    - {name: peer, port: 8082, targetPort: peer}
---
apiVersion: v1
kind: Service
metadata:
  name: rakit-public
  namespace: rakit
spec:
  selector:
    app.kubernetes.io/name: rakit
  ports:
    - {name: public, port: 80, targetPort: public}
---
# Bytes of TLS, passed on as they are: nodes end it themselves. No session affinity: a node without a leader
# closes its connections, and the next one must be able to reach another pod.
apiVersion: v1
kind: Service
metadata:
  name: rakit-officer
  namespace: rakit
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: rakit
  ports:
    - {name: officer, port: 443, targetPort: officer}
---
# Never two at once, whoever drains machines.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rakit
  namespace: rakit
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: rakit
---
# Nodes speak with each other and with the name service; people reach two ports; ops is on loopback and reached by port-forward.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rakit
  namespace: rakit
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rakit
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {protocol: TCP, port: public}
        - {protocol: TCP, port: officer}
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rakit
      ports:
        - {protocol: TCP, port: peer}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rakit
      ports:
        - {protocol: TCP, port: 8081}
        - {protocol: TCP, port: 8082}
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rakit-scanner
      ports:
        - {protocol: TCP, port: 3310}
    # Any address: a node-local DNS cache answers from the host, which no selector names.
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rakit
  namespace: rakit
  labels:
    app.kubernetes.io/name: rakit
spec:
  serviceName: rakit-peers
  replicas: 3
  # Pods count from 1, like nodes (Kubernetes 1.27 or later).
  ordinals:
    start: 1
  # All at once: one alone has no majority and would never be ready.
  podManagementPolicy: Parallel
  # A change of this file starts nothing. `rakit rollout` deletes pods one by one, when the others are sound.
  updateStrategy:
    type: OnDelete
  # Volumes are the count: they outlive everything here.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: rakit
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rakit
    spec:
      serviceAccountName: rakit
      automountServiceAccountToken: false
      # Kubernetes' own variables begin with the name of a service, as the settings' do.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: rakit
      # One pod in each zone; a pod waits rather than join another's zone. `set-sites` tells the cluster which zones they got.
      topologySpreadConstraints:
        - maxSkew: 1
          minDomains: 3
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rakit
      initContainers:
        - name: prepare
          image: rakit:0.6.0
          command: [bash, /etc/rakit/prepare]
          env: &environment
            - name: RAKIT_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RAKIT_LISTENERS_PUBLIC_URL
              value: http://$(RAKIT_NODE_NAME).rakit-peers.rakit.svc:8080
            - name: RAKIT_LISTENERS_OFFICER_URL
              value: https://$(RAKIT_NODE_NAME).rakit-peers.rakit.svc:8081
            - name: RAKIT_LISTENERS_PEER_ADVERTISED
              value: $(RAKIT_NODE_NAME).rakit-peers.rakit.svc:8082
            # The node waits for the clock and its volume.
            - name: RAKIT_WAIT_S
              value: "86400"
            - name: LANG
              value: en_US.UTF-8
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rakit}
            - {name: settings, mountPath: /etc/rakit, readOnly: true}
            - {name: seed, mountPath: /seed, readOnly: true}
            - {name: invitation, mountPath: /invitation, readOnly: true}
      containers:
        - name: rakit
          image: rakit:0.6.0
          args: [serve, --config, /etc/rakit/rakit.toml]
          env: *environment
          securityContext: *confined
          ports:
            - {name: public, containerPort: 8080}
            - {name: officer, containerPort: 8081}
            - {name: peer, containerPort: 8082}
          # ops is on loopback, where only a command inside can ask.
          startupProbe:
            exec:
              command: [rakit-probe, /livez]
            periodSeconds: 2
            timeoutSeconds: 3
            # An hour: a start may wait for the clock, or read a long log from a slow disk. Then it is restarted.
            failureThreshold: 1800
          livenessProbe:
            exec:
              command: [rakit-probe, /livez]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # /readyz/public and not /readyz/officer: a node that has lost its leader goes on showing results, and a service without
          # pods would show none. Such a node answers an officer with 503 and closes the connection.
          readinessProbe:
            exec:
              command: [rakit-probe, /readyz/public]
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rakit}
            - {name: settings, mountPath: /etc/rakit, readOnly: true}
            - {name: temporary, mountPath: /tmp}
      volumes:
        # For profiles.
        - name: temporary
          emptyDir: {sizeLimit: 256Mi}
        - name: settings
          configMap:
            name: rakit
        # Both are there for minutes only: delete them when all nodes run.
        - name: seed
          secret:
            secretName: rakit-seed
            optional: true
            defaultMode: 0440
        - name: invitation
          secret:
            secretName: rakit-invitation
            optional: true
            defaultMode: 0440
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        # A disk of the machine or one of its own; never a file server: a flush must be one.
        # storageClassName: local-nvme
        resources:
          requests:
            storage: 300Gi
