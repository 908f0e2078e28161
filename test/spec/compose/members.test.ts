import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { compareMounts } from '../../../src/operations/mounts/compare-mounts.ts'
import { asNonMember } from '../../../src/operations/one-off/one-off-spec.ts'
import { selectVolumes, toVolumeScope } from '../../../src/operations/volumes/project-volumes.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { neededMembers } from '../../../src/spec/service/members.ts'
import { isRestartedWhenUnhealthy } from '../../../src/spec/service/service-spec.ts'
import { createDiagnostics } from '../../../src/spec/yaml/config-error.ts'
import { createWorkspace } from '../../cli/config/layouts/layout.ts'
import { IMAGE, loadProject } from './load-project.ts'

type Changes = { keys?: string; mounts?: string; data?: string; web?: string; top?: string }

const toFile = (extension: string, changes: Changes = {}) => {
  const { keys = 'scale: 3', mounts = '"data:/data"', data = '', web = '', top = '' } = changes
  return `services:
  db: {image: a, volumes: [${mounts}], x-serfnode: {${extension}}, ${keys}}
  web: {image: a, ${web}}
volumes:
  data: {${data}}
${top}`
}

const convert = async (extension: string, changes?: Changes) =>
  toServiceSpec(await loadProject(toFile(extension, changes)), 'db', { image: IMAGE, files: [] })

const [MEMBERS, PRIMARY] = ['members: true', 'primary: {http: ":8008/primary?a=b"}']

describe('x-serfnode.members', () => {
  test('needs a majority, unless the file says otherwise', async () => {
    const needed = async (text: string, scale: number) =>
      neededMembers(await convert(`members: ${text}`, { keys: `scale: ${scale}` }))
    assert.deepEqual(
      await Promise.all([
        needed('true', 3),
        needed('{}', 4),
        needed('{needs: 1}', 3),
        needed('{needs: 2}', 1),
      ]),
      [2, 3, 1, 1],
    )
    assert.equal((await convert('members: false')).members, undefined)
  })

  test("takes neither the project's on_cut nor its restarts", async () => {
    const spec = await convert(MEMBERS, {
      top: 'x-serfnode: {on_cut: majority, restart_unhealthy: 1m}',
    })
    assert.deepEqual(
      [spec.placement.is_once, spec.restart_unhealthy, isRestartedWhenUnhealthy(spec)],
      [false, undefined, false],
    )
  })

  test('replaces no container when the scale, needs or the check changes', async () => {
    const { version } = await convert(MEMBERS, { keys: 'scale: 1' })
    assert.equal((await convert(`members: {needs: 3}, ${PRIMARY}`)).version, version)
    assert.notEqual((await convert('')).version, version)
  })

  test('loads again from what config prints', async (t) => {
    for (const extension of [MEMBERS, `members: {needs: 2}, ${PRIMARY}`]) {
      const workspace = await createWorkspace(t, { files: { 'compose.yaml': toFile(extension) } })
      const project = await loadProject((await workspace.config()).stdout)
      const again = toServiceSpec(project, 'db', { image: IMAGE, files: [] })
      const first = await convert(extension)
      assert.deepEqual([again.members?.needs, again.primary], [first.members?.needs, first.primary])
      assert.equal(again.members?.volumes.length, 1)
    }
  })

  const refusals: [extension: string, reason: string, changes?: Changes][] = [
    ['members: {needs: 0}', 'needs'],
    [MEMBERS, 'needs a named volume', { mounts: '/data' }],
    [MEMBERS, 'remove standby from the volume data', { data: 'x-serfnode: {standby: 1m}' }],
    [MEMBERS, 'cannot be external', { data: 'external: true' }],
    [MEMBERS, 'web cannot mount that volume too', { web: 'volumes: ["data:/data:ro"]' }],
    [MEMBERS, 'a writable folder', { mounts: '"data:/data", "./logs:/logs"' }],
    [MEMBERS, 'combined with mode: global', { keys: 'deploy: {mode: global}' }],
    [MEMBERS, 'combined with network_mode', { keys: 'network_mode: host' }],
    [`${MEMBERS}, autoscale: {min: 1, max: 3, cpu: 50}`, 'combined with autoscale'],
    [`${MEMBERS}, on_cut: majority`, 'combined with on_cut'],
    [PRIMARY, 'combined with endpoint_mode', { keys: 'deploy: {endpoint_mode: dnsrr}' }],
    ['primary: true', 'expected a map with http'],
    ['primary: {http: "db:8008/primary"}', 'a port and a path'],
    ['primary: {http: ":99999/"}', 'a port and a path'],
    ['primary: {http: ":80/a b"}', 'a port and a path'],
  ]
  for (const [extension, reason, changes] of refusals)
    test(`is refused with its line: ${extension} ${Object.values(changes ?? {})}`, () =>
      assert.rejects(convert(extension, changes), new RegExp(`compose.yaml:2.*${reason}`, 's')))

  for (const changes of [
    { data: 'name: "data-{{.Task.Slot}}"' },
    { keys: 'hostname: "db-{{ .Task.Slot }}"' },
    { keys: 'environment: {NAME: "{{.Node.Hostname}}"}' },
    { keys: 'deploy: {replicas: 3, placement: {max_replicas_per_node: 1}}' },
  ])
    test(`is named in a warning about Swarm's ${Object.values(changes)}`, async () => {
      const diagnostics = createDiagnostics()
      await loadProject(toFile('', changes), { diagnostics })
      assert.match(`${diagnostics.warnings()}`, /compose.yaml:2.*set x-serfnode\.members/s)
    })

  test('is named in a warning about a folder with a template', async () => {
    const diagnostics = createDiagnostics()
    const file = 'services: {db: {image: db, volumes: ["/srv/data-{{.Task.Slot}}:/data"]}}'
    await loadProject(file, { diagnostics })
    assert.match(`${diagnostics.warnings()}`, /set x-serfnode\.members/)
  })

  test('makes a template needless, and the warning says so', async () => {
    const diagnostics = createDiagnostics()
    await loadProject(toFile(MEMBERS, { data: 'name: "data-{{.Task.Slot}}"' }), { diagnostics })
    assert.match(`${diagnostics.warnings()}`, /not filled in; remove it/)
  })

  test('is not advised to a service that has it, or for a Go template of the app', async () => {
    const diagnostics = createDiagnostics()
    const keys = `environment: {A: "{{.Name}}"}, deploy: {replicas: 3, placement: {max_replicas_per_node: 1}}`
    await loadProject(toFile(MEMBERS, { keys }), { diagnostics })
    assert.deepEqual(diagnostics.warnings(), [])
  })
})

describe('the volumes of members', () => {
  test('are deleted by down -v only if the file has members', async () => {
    const Labels = { 'com.docker.compose.project': 'shop' }
    const existing = ['shop_data.1', 'shop_data.2', 'shop_other.1'].map((Name) => ({
      Name,
      Labels,
    }))
    const deleted = async (extension: string) =>
      selectVolumes(existing as never, toVolumeScope(await loadProject(toFile(extension))))
    assert.deepEqual(await deleted(MEMBERS), [{ name: 'shop_data.1' }, { name: 'shop_data.2' }])
    assert.deepEqual(await deleted(''), [])
  })

  test('count as unchanged mounts, unlike the shared volume of that name', async () => {
    const next = { spec: await convert(MEMBERS), imageVolumes: [], plans: [] }
    const countChanges = (name: string) =>
      compareMounts(
        {
          service: 'db',
          hostId: 'a',
          host: 'h1',
          mounts: [{ target: '/data', type: 'volume', name }],
        },
        next,
      ).length
    assert.deepEqual(['shop_data.2', 'shop_data'].map(countChanges), [0, 1])
  })

  test('are not mounted by a one-off container', async () => {
    const { host, members } = asNonMember(await convert(MEMBERS))
    assert.deepEqual([host.Mounts, members], [[{ Type: 'volume', Target: '/data' }], undefined])
  })
})
