import { NETWORK_PROGRAMS } from '../../support/network-programs.ts'

export const ZONES = ['a', 'b', 'c']

/** One host has the labels of all zones. Of three hosts, each has one. */
const inZone = (zone: string, script: string) => ({
  image: NETWORK_PROGRAMS,
  command: ['sh', '-ec', script.replaceAll('$', '$$$$')],
  init: true,
  stop_signal: 'SIGKILL',
  deploy: { placement: { constraints: [`node.labels.${zone} == yes`] } },
})

const nginx = (server: string): string =>
  `echo 'events {} http { server { ${server} } }' > /tmp/nginx.conf
   exec nginx -c /tmp/nginx.conf -g 'daemon off;'`

const SENTINEL = `cat > /data/sentinel.conf <<END
sentinel resolve-hostnames yes
sentinel monitor main primary 6379 1
sentinel down-after-milliseconds main 3000
sentinel failover-timeout main 5000
END
exec redis-sentinel /data/sentinel.conf`

const POSTGRES = `chown postgres /data
exec runuser -u postgres -- sh -ec '
  initdb --no-sync -A trust -D /data/pg
  echo "host all all all trust" >> /data/pg/pg_hba.conf
  exec postgres -D /data/pg -h db'`

const redis = (flags: string): string =>
  `exec redis-server --dir /data --protected-mode no ${flags}`

/** Each program has its peers in other zones. */
export const PROGRAMS_PROJECT = {
  services: {
    front: {
      ...inZone(
        'a',
        nginx(`listen 80; resolver 127.0.0.11 valid=1s;
          location ~ ^/([a-z.]+)$ { proxy_pass http://$1:8000; }`),
      ),
      ports: ['8080:80'],
    },
    api: {
      ...inZone('b', nginx('listen api:8000; return 200 "api";')),
      networks: { default: { aliases: ['api.example.test'] } },
      expose: ['8000'],
    },
    primary: { ...inZone('a', redis('')), volumes: ['primary:/data'] },
    replica: {
      ...inZone('b', redis('--replicaof primary 6379 --repl-diskless-sync-delay 0')),
      volumes: ['replica:/data'],
      depends_on: ['primary'],
    },
    sentinel: { ...inZone('c', SENTINEL), volumes: ['sentinel:/data'], depends_on: ['replica'] },
    resolver: {
      ...inZone('c', 'exec dnsmasq -k --no-resolv --address=/printer.lan/192.0.2.7'),
      ports: ['5353:53/udp'],
    },
    db: { ...inZone('b', POSTGRES), volumes: ['db:/data'], expose: ['5432'] },
    client: inZone('a', 'exec sleep 1d'),
  },
  volumes: { primary: {}, replica: {}, sentinel: {}, db: {} },
}

/** Stand-ins for the official images that the guide names, made of Debian's builds. */
export const GUIDE_IMAGES = {
  caddy: `FROM ${NETWORK_PROGRAMS}
ENV XDG_DATA_HOME=/data
EXPOSE 80 443
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]`,
  nginx: `FROM ${NETWORK_PROGRAMS}
RUN ln -sf /dev/stdout /var/log/nginx/access.log
EXPOSE 80
CMD ["nginx", "-g", "daemon off;"]`,
}
