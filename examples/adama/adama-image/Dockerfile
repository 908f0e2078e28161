# The app and its minion: Python with the clients of RabbitMQ and Redis, from Debian.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends python3-pika python3-redis \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY services.py app.py minion.py /adama/
# Readable by the app's user, whatever the umask of the checkout.
RUN chmod 0755 /adama && chmod 0644 /adama/*
WORKDIR /adama
