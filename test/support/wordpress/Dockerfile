# Debian's WordPress with Apache. It has no setting for the proxy.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends wordpress wordpress-theme-twentytwentyfive apache2 libapache2-mod-php \
 && rm -rf /var/lib/apt/lists/* \
 && mkdir -p /var/lib/wordpress/wp-content/uploads \
 && chown www-data: /var/lib/wordpress/wp-content/uploads
COPY site.conf /etc/apache2/sites-enabled/000-default.conf
COPY config-default.php /etc/wordpress/
EXPOSE 80
STOPSIGNAL SIGTERM
CMD ["apache2ctl", "-D", "FOREGROUND"]
