// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import {
  type ManagedMachine,
  type ModuleCall,
  type ModuleResult,
  startManagedMachine,
} from '../../support/ansible/compose-module.ts'
import { ansibleImage } from '../../support/ansible/images.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts } from '../../support/lab/shop.ts'
import { openRegistry, relayArgs, type TestRegistry } from '../../support/registry.ts'

const idle = { image: BASE, init: true, command: ['sleep', '1d'] }
const db = { ...idle, volumes: ['data:/data'] }

/** Debian's Compose puts the name of a volume in quotes. */
const listActions = ({ actions = [] }: ModuleResult): string[] =>
  actions
    .map(
      ({ status, what, id }) =>
        `${status} ${what} ${id.replace('real', 'ours').replaceAll('"', '')}`,
    )
    .sort()

describe("Ansible's docker_compose_v2, with Serfnode and with Compose", { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let ours: ManagedMachine
  let real: ManagedMachine
  let folder: string
  let registry: TestRegistry

  /** PROJECT in the text becomes the name of each. */
  const write = (file: string, text: string) =>
    Promise.all(
      [ours, real].map(({ name }) =>
        h1.write(`/srv/${name}/${file}`, text.replaceAll('PROJECT', name)),
      ),
    )
  const declare = (services: object) =>
    write('compose.yaml', JSON.stringify({ services, volumes: { data: {} } }))

  const expectOn = async (machine: ManagedMachine, changed: boolean, call: ModuleCall = {}) => {
    const result = await machine.call(call)
    const details = `${machine.name} ${JSON.stringify(call)}: ${JSON.stringify({ ...result, containers: undefined, images: undefined, invocation: undefined })}`
    assert.deepEqual([result.failed, result.changed], [undefined, changed], details)
    if (machine === ours) assert.doesNotMatch(details, /Cannot parse|Unknown resource/)
    return result
  }
  const expectOfBoth = (changed: boolean, call: ModuleCall = {}) =>
    Promise.all([expectOn(ours, changed, call), expectOn(real, changed, call)])

  /** Check mode predicts the change and leaves it undone, and a repetition changes nothing. */
  const converge = async (call: ModuleCall = {}) => {
    await expectOn(ours, true, { ...call, isCheck: true })
    const results = await expectOfBoth(true, call)
    await expectOn(ours, false, { ...call, isCheck: true })
    await expectOfBoth(false, call)
    return results
  }
  const assertSameActions = ([a, b]: [ModuleResult, ModuleResult]): void =>
    assert.deepEqual(listActions(a), listActions(b))

  before(async () => {
    const image = await ansibleImage('compose-module')
    folder = await mkdtemp(join(tmpdir(), 'serfnode-ansible-'))
    const socketPath = join(folder, 'registry.sock')
    registry = await openRegistry({ socketPath })
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE, image] })
    h1 = lab.host('h1')
    await h1.docker(...relayArgs(socketPath))
    ours = await startManagedMachine(h1, image, 'ours')
    real = await startManagedMachine(h1, image, 'real')
    await ours.exec('node', join(DIST, 'cli.cjs'), 'plugin', 'install', '--compose', '--system')
    assert.match(await ours.exec('docker', 'compose', 'version'), /Serfnode/)
  })
  after(async () => {
    await lab?.close()
    registry?.close()
    if (folder) await rm(folder, { recursive: true })
  })

  test('creates a project once', async () => {
    await declare({ web: idle, db })
    assertSameActions(await converge())
    const task = ['-m', 'community.docker.docker_compose_v2', '-a', 'project_src=/srv/ours']
    assert.match(
      await ours.exec('env', 'LC_ALL=C.UTF-8', 'ansible', 'localhost', ...task),
      /SUCCESS.*"changed": false/s,
    )
  })

  test('applies a changed file', async () => {
    await declare({ web: { ...idle, environment: { A: '1' } }, db })
    assertSameActions(await converge())
  })

  test('scales up and down', async () => {
    assertSameActions(await converge({ scale: { web: 2 } }))
    assertSameActions(await converge({ scale: { web: 1 } }))
  })

  test('stops, starts and restarts', async () => {
    assertSameActions(await converge({ state: 'stopped' }))
    assertSameActions(await converge())
    const startedAt = () => h1.docker('inspect', '-f', '{{.State.StartedAt}}', 'ours-db-1')
    const earlier = await startedAt()
    await expectOfBoth(true, { state: 'restarted', isCheck: true })
    assert.equal(await startedAt(), earlier)
    assertSameActions(await expectOfBoth(true, { state: 'restarted' }))
  })

  test('counts a pull only if it brings a new image', async () => {
    const publish = (version: string) =>
      Promise.all(
        [ours, real].map(({ name }) =>
          registry.publish(`public_${name}`, { text: name + version, runs: true }),
        ),
      )
    const pull = { module: 'docker_compose_v2_pull', services: ['web'] }
    await declare({ web: { image: `${registry.at}/public_PROJECT` }, db })
    await publish('1')
    await expectOn(ours, true, { ...pull, policy: 'missing', isCheck: true })
    assert.match((await ours.call({ pull: 'never' })).msg ?? '', /web: image .* is not here/)
    await expectOfBoth(true, pull)
    await expectOfBoth(false, pull)
    await publish('2')
    await expectOfBoth(true, { pull: 'always', services: ['web'] })
    await expectOfBoth(false, { pull: 'always', services: ['web'] })
  })

  test('counts a build only if it makes a new image', async () => {
    await write('Dockerfile', `FROM ${BASE}\nENV NAME=PROJECT\n`)
    await declare({ web: { ...idle, image: undefined, build: '.' }, db })
    const [result] = await converge({ build: 'always' })
    assert.ok(listActions(result).includes('Building image ours-web'))
  })

  test('shows warnings, and removes an orphan', async () => {
    await declare({ db })
    const { warnings } = await expectOn(ours, false)
    assert.match(JSON.stringify(warnings), /no longer in the file: web/)
    assertSameActions(await converge({ remove_orphans: true }))
  })

  test('removes the project, and later its volume and image', async () => {
    assertSameActions(await converge({ state: 'absent' }))
    await declare({ web: { build: '.' }, db })
    const call = { state: 'absent', remove_volumes: true, remove_images: 'local' }
    const expected = ['Removing image ours-web', 'Removing volume ours_data']
    for (const isCheck of [true, false])
      assert.deepEqual(listActions(await expectOn(ours, true, { ...call, isCheck })), expected)
    await expectOn(ours, false, call)
  })

  test('sees replicas on another host, and changes that touch no container', async () => {
    const placed = (...constraints: string[]) => ({
      ...idle,
      deploy: { placement: { constraints } },
    })
    await declare({ db })
    await expectOn(ours, true)
    await joinHosts(h1, [lab.host('h2')])
    await declare({ db, far: placed('node.hostname == h2') })
    const created = await expectOn(ours, true)
    assert.deepEqual(listActions(created), [
      'Creating container ours-far-1',
      'Starting container ours-far-1',
    ])
    assert.equal(created.containers?.find(({ Name }) => Name === 'ours-far-1')?.Host, 'h2')
    await expectOn(ours, false)
    await declare({ db, far: placed('node.hostname != h1') })
    assert.deepEqual(listActions(await expectOn(ours, true)), ['Recreate service far'])
    for (const state of ['stopped', 'present', 'absent'])
      for (const changed of [true, false])
        await expectOn(ours, changed, { state, services: ['far'] })
  })
})
