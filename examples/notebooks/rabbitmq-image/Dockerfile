# RabbitMQ's server from Debian.
ARG BASE=debian:trixie-slim
FROM ${BASE}
# The package creates an Erlang cookie. One in an image would be public, so each start creates its own.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends rabbitmq-server \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/lib/rabbitmq/.erlang.cookie
COPY entry /entry
COPY rabbitmq.conf /etc/rabbitmq/
RUN chmod 0644 /entry /etc/rabbitmq/rabbitmq.conf
# Other nodes connect only as RabbitMQ clients, so Erlang's own ports stay on loopback. The data is
# stored under RabbitMQ's node name, so that name must not change with the host name.
ENV RABBITMQ_NODENAME=rabbit@localhost \
    ERL_EPMD_ADDRESS=127.0.0.1 \
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1} +sbwt none"
USER rabbitmq
EXPOSE 5672
ENTRYPOINT ["sh", "/entry"]
