# Three servers. It needs Kubernetes 1.31, and a Secret `quorated` with the keys peer-secret, admin-token and http-token.
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorated
data:
  quorated.toml: |
    data_dir = "/var/lib/quorated/data"
    peer_secret_file = "/etc/quorated/secrets/peer-secret"
    admin_token_file = "/etc/quorated/secrets/admin-token"
    http_token_file = "/etc/quorated/secrets/http-token"

    [[member]]
    id = 1
    peer_addr = "quorated-1.quorated-peers:2888"

    [[member]]
    id = 2
    peer_addr = "quorated-2.quorated-peers:2888"

    [[member]]
    id = 3
    peer_addr = "quorated-3.quorated-peers:2888"
---
apiVersion: v1
kind: Service
metadata:
  name: quorated-peers
spec:
  clusterIP: None
  # No server is ready before it has reached the others.
  publishNotReadyAddresses: true
  selector: {app: quorated}
  ports:
    - {name: peers, port: 2888}
---
apiVersion: v1
kind: Service
metadata:
  name: quorated
spec:
  selector: {app: quorated}
  ports:
    - {name: zookeeper, port: 2181}
    - {name: http, port: 8500}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorated
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: quorated}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorated
spec:
  serviceName: quorated-peers
  replicas: 3
  ordinals: {start: 1}
  # The first start needs every voter. An update may stop one pod while another is unready, so check all first.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: quorated}
  template:
    metadata:
      labels: {app: quorated}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: quorated}
      containers:
        - name: quorated
          # Name the image that you have built from the Containerfile.
          image: registry.example/quorated
          command:
            - quorated
            - --config=/etc/quorated/config/quorated.toml
            - --id=$(SERVER_ID)
            - --peer-addr=$(LISTEN_HOST):2888
            - --zk-addr=$(LISTEN_HOST):2181
            - --http-addr=$(LISTEN_HOST):8500
          env:
            - name: SERVER_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # For IPv6: "[::]".
            - {name: LISTEN_HOST, value: 0.0.0.0}
          ports:
            - {name: zookeeper, containerPort: 2181}
            - {name: peers, containerPort: 2888}
            - {name: http, containerPort: 8500}
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            # The default quota follows this limit.
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorated}
            - {name: config, mountPath: /etc/quorated/config}
            - {name: secrets, mountPath: /etc/quorated/secrets}
      volumes:
        - name: config
          configMap: {name: quorated}
        - name: secrets
          secret: {secretName: quorated}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 4Gi}
