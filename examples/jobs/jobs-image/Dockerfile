# Redis and Python from Debian: one image for the queue, the API and the workers.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      redis-server python3-redis \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY queue api.py worker.py jobs.py /jobs/
# Readable by the users below, whatever the umask of the checkout.
RUN chmod 0755 /jobs && chmod 0644 /jobs/* && install -d -o redis -g redis /data
USER redis
WORKDIR /data
ENV PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1
CMD ["sh", "/jobs/queue"]
