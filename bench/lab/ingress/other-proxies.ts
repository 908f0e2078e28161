// Caddy and Traefik in the network namespace of Serfnode's proxy, with its certificate and its upstream.
import { programPath } from '../../../scripts/setup/conda.ts'
import { PROXY_BUNDLE } from '../../../src/network/ingress/proxy-command.ts'
import { IMAGE } from '../../../test/support/images.ts'
import { PROXY_CONTAINER } from '../../../test/support/ingress.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import { SITE_NAME } from './site.ts'

const FOLDER = '/srv/proxies'
const PEM = `${FOLDER}/site.pem`
const [CADDY_PORT, TRAEFIK_PORT] = [9001, 9002]

export const OTHER_PROXIES = [
  {
    title: 'Caddy',
    container: 'caddy',
    port: CADDY_PORT,
    args: ['run', '--config', `${FOLDER}/Caddyfile`],
  },
  {
    title: 'Traefik',
    container: 'traefik',
    port: TRAEFIK_PORT,
    args: [
      `--entrypoints.site.address=:${TRAEFIK_PORT}`,
      `--providers.file.filename=${FOLDER}/routes.yml`,
      '--global.checknewversion=false',
      '--global.sendanonymoususage=false',
    ],
  },
] as const

const caddyFile = (upstream: string): string => `{
  admin off
  auto_https off
}
https://${SITE_NAME}:${CADDY_PORT} {
  tls ${PEM} ${PEM}
  reverse_proxy ${upstream}
}
`

const traefikFile = (upstream: string) => ({
  http: {
    routers: { site: { rule: `Host(\`${SITE_NAME}\`)`, service: 'site', tls: {} } },
    services: { site: { loadBalancer: { servers: [{ url: `http://${upstream}` }] } } },
  },
  tls: { certificates: [{ certFile: PEM, keyFile: PEM }] },
})

export const startOtherProxies = async (host: LabHost): Promise<void> => {
  const bundle = await host.docker('exec', PROXY_CONTAINER, 'cat', PROXY_BUNDLE.path)
  const upstream = /server router (\S+)/.exec(bundle)?.[1]
  const pem = /-----BEGIN.*?END PRIVATE KEY-----\n/s.exec(bundle)?.[0]
  if (!upstream || !pem) throw new Error('the proxy has no upstream or no certificate')
  await host.write(PEM, pem)
  await host.write(`${FOLDER}/Caddyfile`, caddyFile(upstream))
  await host.write(`${FOLDER}/routes.yml`, JSON.stringify(traefikFile(upstream)))
  for (const { container, args } of OTHER_PROXIES) {
    const mounts = ['-v', `${programPath(container)}:/program:ro`, '-v', `${FOLDER}:${FOLDER}:ro`]
    const flags = [`--name=${container}`, `--network=container:${PROXY_CONTAINER}`, ...mounts]
    await host.docker('run', '-d', ...flags, '--entrypoint=/program', IMAGE, ...args)
  }
}
