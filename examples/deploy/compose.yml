# One Kafka node with Tollgate, to try. confluentinc/cp-kafka takes the same settings.
#
#   docker compose up -d
#   docker compose exec broker java -jar /opt/tollgate/tollgate-kafka-agent.jar status localhost:9999
services:
  broker:
    image: apache/kafka:4.4.0
    ports:
      - 9092:9092
    volumes:
      - ./tollgate-kafka-agent.jar:/opt/tollgate/tollgate-kafka-agent.jar:ro
    environment:
      KAFKA_OPTS: -javaagent:/opt/tollgate/tollgate-kafka-agent.jar

      # `status` needs a JMX port, because the image's Java cannot attach to a process. The port
      # has no login, so it listens only inside the container.
      KAFKA_JMX_PORT: 9999
      KAFKA_JMX_HOSTNAME: 127.0.0.1
      KAFKA_JMX_OPTS: >-
        -Dcom.sun.management.jmxremote.host=127.0.0.1
        -Dcom.sun.management.jmxremote.authenticate=false
        -Dcom.sun.management.jmxremote.ssl=false

      # The image has a volume here, which Compose keeps when a changed setting replaces the container.
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      CLUSTER_ID: kZ1G2PciQGuW4pSmbXV7yQ
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
