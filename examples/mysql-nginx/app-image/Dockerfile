# Python and a MySQL driver from Debian.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends python3 python3-pymysql \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY app.py /app.py
# Readable by the user below, whatever the umask of the checkout.
RUN chmod 0644 /app.py
USER nobody:nogroup
ENTRYPOINT ["python3", "-u", "/app.py"]
