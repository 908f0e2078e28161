import { ROUTE_KEY_LIST } from '../../../../src/spec/ingress/route-keys.ts'
import type { SettingDocs } from '../setting-doc.ts'

export const INGRESS_DOCS: SettingDocs = {
  ingress: {
    purpose: 'serve a service by name, with HTTPS',
    meaning:
      'The routes of the service. Every host accepts requests for these URLs, and passes them to a replica. A URL alone is short for `{ url: URL }`.',
    type: 'URL, map, or a list of either',
    example: `
services:
  web:
    image: my_web
    x-serfnode:
      ingress: shop.example.com
  api:
    image: my_api
    x-serfnode:
      ingress:
        - { url: shop.example.com/api, port: 8000, strip_path: true }
        - { url: admin.example.com, port: 9000, allow: [198.51.100.0/24] }`,
    keys: {
      url: {
        type: 'URL',
        meaning:
          '`NAME` or `NAME/PATH`, optionally after `https://` or `http://`. `*.NAME` matches exactly one more label. With `http://` the route has no certificate and no redirect to HTTPS.',
      },
      port: {
        default: 'the only TCP port in `expose` and `ports`, or else in the image',
        meaning:
          'The port at which the containers serve HTTP. If the service has no health check, only its routed ports decide whether a replica is ready.',
      },
      ...Object.fromEntries(ROUTE_KEY_LIST.map(({ writtenAs, doc }) => [writtenAs, doc])),
    },
    notes: ['An empty `allow` or `basic_auth` is an error, because it would admit everyone.'],
    guide: 'deploy/https.md',
    rules: 'ingress.md',
  },
  acme_dns: {
    purpose: 'order certificates through DNS, also for wildcards',
    meaning:
      "Orders all of the project's ACME certificates with the DNS-01 challenge. A one-off container of lego writes the DNS records.",
    example: `
x-serfnode:
  acme_dns:
    provider: cloudflare
    environment:
      CF_DNS_API_TOKEN: \${CF_DNS_API_TOKEN:?}
services:
  web:
    image: my_web
    x-serfnode:
      ingress: "*.shop.example.com"`,
    keys: {
      provider: { type: 'string', meaning: "lego's code of the DNS provider." },
      environment: {
        type: 'map, or a list of `NAME=value`',
        meaning:
          'The variables that lego needs for that provider, up to 50. No file is mounted, so the `*_FILE` variables do not work.',
      },
      image: {
        type: 'image name',
        default: '`goacme/lego:v4.35.2`',
        meaning:
          "The image of lego, which is pulled at the first order. Another image needs `/lego` of version 4 and BusyBox's commands. It gets the key of the ACME account.",
      },
      resolvers: {
        type: 'IP address with an optional port, or a list of them',
        default: "the host's",
        meaning:
          "The DNS resolvers through which lego finds the public zone and checks its record, such as `9.9.9.9`. Set it if the hosts' own resolver has an inner zone of the same name (split DNS).",
      },
    },
    guide: 'deploy/https.md',
    rules: 'ingress.md',
  },
}
