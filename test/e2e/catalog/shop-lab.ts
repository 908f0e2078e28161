import type { EventRecord } from '../../../src/api/client/api-types.ts'
import { buildClientTools, CLIENT_TOOLS as TOOLS } from '../../support/client-tools.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { joinHosts, run, serving, up } from '../../support/lab/shop.ts'

const LIST =
  '{% for replica in services.web %}{{ replica.address }}:{{ replica.ports["80"] }} {% endfor %}'
const idle = { image: TOOLS, init: true, command: ['sleep', 'infinity'] }
const on = (host: string) => ({ placement: { constraints: [`node.hostname == ${host}`] } })

/** Saved on Windows, and without the executable bit. */
export const RECORD =
  '#!/bin/sh\r\nwhile read -r id host reason; do echo "heard $SERF_EVENT $id $host as $(id -u)"; done\r\n'
export const ONCE = `import type { Handlers } from 'serfnode'
import { prefix } from './_shared.ts'
export default {
  async '*'({ type, subjects }, node) {
    const { length } = await node.replicas()
    for (const { id } of subjects ?? []) console.log(prefix, type, id, length > 0)
  },
} satisfies Handlers
`

export const shop = (text: string) => ({
  services: {
    web: {
      ...serving(text),
      scale: 2,
      labels: { tier: 'front' },
      'x-serfnode': { reachable_from: ['nodes'] },
    },
    vault: { ...serving('vault'), networks: ['back'] },
    balancer: {
      ...idle,
      deploy: on('h1'),
      'x-serfnode': {
        api: true,
        templates: [
          {
            content: `${LIST}{{ services.vault | size }}`,
            target: '/upstreams',
            command: 'touch /reloaded',
          },
          { content: '{{ roles.app | size }}', target: '/roles' },
        ],
      },
    },
    worker: {
      ...idle,
      command: ['sh', '-c', 'until [ -e /broken ]; do sleep 0.2; done; exit 3'],
      restart: 'on-failure',
      deploy: on('h2'),
    },
    audit: { ...idle, networks: ['back'], deploy: on('h1'), 'x-serfnode': { api: true } },
  },
  networks: { back: { internal: true } },
  'x-serfnode': {
    handlers: {
      'replica-crash-loop': 'record.sh',
      all: { file: 'once.ts', run_on: 'one' },
    },
  },
})

export const APP = {
  children: {
    main: { ...idle, needs: ['web'], templates: [{ content: LIST, target: '/upstreams' }] },
    late: { ...idle, wants: { cache: '8s' } },
  },
}

/** h1 and h2 are hosts, and h3 has only the node `app`. Of the project, only `vault` is up. */
export const openShopLab = async (): Promise<Lab> => {
  await buildClientTools()
  const lab = await openLab({ hosts: 3, images: [IMAGE, TOOLS] })
  const [h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
  await up(h1, { services: { vault: shop('').services.vault }, networks: shop('').networks })
  await joinHosts(h1, [h2])
  await h1.write('/srv/shop/record.sh', RECORD)
  await h1.write('/srv/shop/once.ts', ONCE)
  await h1.write('/srv/shop/_shared.ts', "export const prefix: string = 'once'\n")
  await h3.write('/srv/app.yml', JSON.stringify(APP))
  const env = { PEER: await run(h1, 'token'), NODE_NAME: 'app-1' }
  await startNode(h3, { role: 'app', env, args: ['-v', '/srv/app.yml:/serfnode.yml:ro'] })
  return lab
}

export const observeShop = (lab: () => Lab) => {
  const inChild = (script: string) =>
    lab().host('h3').docker('exec', 'main_app_app', 'sh', '-ec', script)
  const inReplica = (name: string, script: string) =>
    lab().host('h1').docker('exec', `shop-${name}-1`, 'sh', '-ec', script)
  const readApi = async (path: string) =>
    JSON.parse(await inChild(`curl -fsS 'http://127.0.0.1:7380${path}'`))
  /** The subjects of the node's events of this type. */
  const heard = async (type: string): Promise<string[]> => {
    const { events }: { events: EventRecord[] } = await readApi('/v1/events?limit=1000')
    return events.flatMap((event) =>
      event.type === type ? (event.subjects ?? []).map(({ id }) => id) : [],
    )
  }
  return { inChild, inReplica, readApi, heard }
}

/** The distinct answers of the addresses in a shell's word list. */
export const fetchEach = async (list: string, shell: (script: string) => Promise<string>) => {
  const answers = await shell(`for at in ${list}; do curl -fsS -m 10 http://$at; echo; done`)
  return new Set(answers.trim().split('\n'))
}

export const handlerLines = async (host: LabHost, pattern: RegExp): Promise<string[]> =>
  (await host.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])).match(pattern) ?? []

/** `-d` stops the hosts' agents, which leaves Serf running, and `-u` starts them. */
export const controlAgents = (hosts: readonly LabHost[], flag: string) =>
  Promise.all(
    hosts.map((host) => host.docker('exec', 'serfnode-host', 's6-svc', flag, '/run/service/agent')),
  )
