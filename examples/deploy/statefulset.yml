spec:
  template:
    spec:
      initContainers:
        - name: tollgate
          image: TOLLGATE_IMAGE
          args: [/mnt/tollgate]
          # A ResourceQuota and the QoS class Guaranteed need these in every container.
          # If the namespace has a LimitRange with a higher minimum, raise them to that.
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 100m, memory: 128Mi}
          # This passes the Pod Security level `restricted`.
          # If your pod has `runAsUser: 0`, add `runAsUser: 65534` here, or it will not start.
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - name: tollgate
              mountPath: /mnt/tollgate
      containers:
        - name: kafka
          env:
            - name: KAFKA_OPTS
              value: -javaagent:/mnt/tollgate/tollgate-kafka-agent.jar
          volumeMounts:
            - name: tollgate
              mountPath: /mnt/tollgate
      volumes:
        - name: tollgate
          emptyDir: {}
