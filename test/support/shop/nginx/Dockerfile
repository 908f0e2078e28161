# Debian's nginx, with the user, folder, port and stop signal of the official image.
ARG BASE
FROM ${BASE}
RUN set -eu; \
    printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d; chmod 755 /usr/sbin/policy-rc.d; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends nginx curl; \
    rm -rf /var/lib/apt/lists/*; \
    useradd --system nginx; \
    sed -i 's/^user .*/user nginx;/' /etc/nginx/nginx.conf; \
    rm /etc/nginx/sites-enabled/default; \
    echo 'server { listen 80; root /usr/share/nginx/html; }' > /etc/nginx/conf.d/default.conf; \
    ln -sf /dev/stdout /var/log/nginx/access.log; ln -sf /dev/stderr /var/log/nginx/error.log
EXPOSE 80
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]
