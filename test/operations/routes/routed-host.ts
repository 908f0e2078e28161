// Commands against the project actions of a simulated host.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { ProjectPreviewBodySchema, ProjectUpBodySchema } from '../../../src/api/schema/requests.ts'
import { parseBody } from '../../../src/api/server/parse-body.ts'
import { createProjectActions } from '../../../src/host/project-actions.ts'
import { readRoutes } from '../../../src/scheduler/ingress/routes.ts'
import { routeUrl } from '../../../src/spec/ingress/routes.ts'
import {
  advertisedCapabilities,
  capabilityLabels,
} from '../../../src/spec/versions/capabilities.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { fakeBridge } from '../../connect/fake-bridge.ts'
import { createSimulation, type Simulation } from '../../scheduler/simulation.ts'

export const CAPABILITIES = advertisedCapabilities(capabilityLabels())
export const SECRETS = /PRIVATE KEY|abcdefgh|hunter/

export const actionsOf = (sim: Simulation, id: string, parts: object = {}) => {
  const simulated = sim.host(id)
  const done = async () => {}
  const host = {
    table: { ...simulated.table, save: done },
    step: simulated.step,
    anchorsSettled: done,
    refreshRoutes: done,
    ...parts,
  }
  const serviceViews = () => toServiceViews(simulated.view!, new Map())
  const awaitHost = async () => ({ host, view: simulated.view })
  return { ...createProjectActions({ awaitHost, serviceViews } as never), serviceViews }
}

export const listServed = (sim: Simulation, id = 'h1'): string[] =>
  readRoutes(sim.host(id).table, sim.host(id).view!.state)
    .map((route) => `${routeUrl(route)} ${route.project}/${route.service}:${route.port}`)
    .sort()

export const simulateHosts = (count: number): Simulation => {
  const sim = createSimulation(count)
  for (const host of sim.hosts) host.engineLabels = capabilityLabels()
  sim.run(8_000)
  return sim
}

/** The image `app` exposes port 3000, and any other none. */
const inspectImage = async (name: string) => ({
  Id: 'sha256:1',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: name === 'app' ? { '3000/tcp': {} } : {} },
})

export const openRoutedHost = async (t: TestContext, hosts = 1) => {
  const [host, sim] = [createStockedHost(t), simulateHosts(hosts)]
  const [actions, { table }] = [actionsOf(sim, 'h1'), sim.host('h1')]
  await host.startNode()
  host.placement['hosts'] = [hostView('h1', { capabilities: CAPABILITIES })]
  host.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  host.answers['/v1/settings'] = { settings: {} }
  const answer = async ({ pathname, searchParams }: URL, body: string): Promise<object> => {
    const [, , , project = '', action] = pathname.split('/')
    if (pathname === '/v1/projects') return { services: actions.serviceViews() }
    if (action === 'preview')
      return actions.preview(project, parseBody(ProjectPreviewBodySchema, JSON.parse(body)))
    if (action === 'down') await actions.down(project, searchParams.get('only')?.split(','))
    if (action === 'up') {
      const { services, ...options } = parseBody(ProjectUpBodySchema, JSON.parse(body))
      await actions.up(project, services, options)
    }
    return host.answers[pathname] ?? { services: [] }
  }
  const execStream = fakeBridge(async ({ path, body }) => {
    host.posts.push(`${path} ${body}`)
    const result = await answer(new URL(path, 'http://node'), String(body))
    assert.doesNotMatch(JSON.stringify(result), SECRETS)
    return result
  })
  Object.assign(host.docker, { inspectImage, execStream })
  const write = (name: string, text: string | Buffer) =>
    writeFileSync(join(host.context().cwd, name), text)
  /** `services` begin on line 3. */
  const command = async (services: string, line: string) => {
    write('compose.yaml', `name: shop\nservices:\n${services}`)
    const { code, stdout, stderr } = await host.command(line)
    assert.doesNotMatch(stdout + stderr, SECRETS)
    return { code, output: stdout + stderr }
  }
  return {
    host,
    sim,
    table,
    actions,
    write,
    served: () => listServed(sim),
    specOf: (name: string) => sim.host('h1').view!.state.services.get(`shop/${name}`)!.spec,
    up: async (services: string, line = 'up'): Promise<string> => {
      const { code, output } = await command(services, line)
      assert.equal(code, 0, output)
      return output
    },
    /** Asserts that the command fails, and changes no record. */
    refuses: async (services: string, reason: RegExp, line = 'up'): Promise<void> => {
      const before = table.index()
      const { code, output } = await command(services, line)
      assert.match(output, reason)
      assert.notEqual(code, 0)
      assert.equal(table.index(), before)
    },
  }
}

/** One line of `services`. */
export const routed = (name: string, ingress: string, keys = 'image: app'): string =>
  `  ${name}: { ${keys}, x-serfnode: { ingress: ${ingress} } }\n`
