import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { HOST_ENV } from '../../../src/operations/hosts/host-node.ts'
import { upgradeHost } from '../../../src/operations/upgrade/on-host/upgrade-host.ts'
import { recoverGateway, surveyStoppedHost } from '../../../src/operations/upgrade/survey-hosts.ts'
import { HOST_NODE, LABEL } from '../../../src/runtime/labels.ts'
import { atEachCall, succeed, up } from './faults.ts'
import { type Build, type Command, createNodeEngine } from './node-engine.ts'

describe('upgrade of a stopped node below the floor', { concurrency: true }, () => {
  const upgrade: Command = async (_, context) => {
    await recoverGateway(context)
    await upgradeHost({ imageName: 'serfnode', renewsRouter: false }, context)
  }
  const stopped = async (build: Build) => {
    const engine = createNodeEngine('hosts')
    const Labels = { [LABEL.image]: '1.9.4' }
    const id = await engine.docker.createContainer(HOST_NODE, {
      Image: 'serfnode',
      Env: HOST_ENV,
      Labels,
    })
    engine.state.build = build
    return { ...engine, id: id.Id }
  }

  test('finishes when repeated after a kill at any call, and never starts the old node', () =>
    atEachCall(
      'kill',
      upgrade,
      () => stopped('new'),
      async (engine) => {
        assert.ok(!(await engine.describeNodes()).some((node) => node.endsWith('old running')))
        await succeed(engine, upgrade)
        assert.deepEqual(await engine.describeNodes(), [`${HOST_NODE} new running`])
      },
    ))

  test('leaves it stopped if the new one exits, also after a kill', () =>
    atEachCall(
      'kill',
      upgrade,
      () => stopped('exits'),
      async (engine) => {
        const { error, stderr } = await engine.execute(upgrade)
        assert.match(`${error}${stderr}`, /exited with code.*is back, and stays stopped/s)
        assert.match(String(await engine.describeNodes()), /^serfnode-host old (created|exited)$/)
      },
    ))

  test('is refused beside a second node, and for one that runs or is new enough', async () => {
    const engine = await stopped('old')
    const survey = async () => {
      let found: unknown
      const { error } = await engine.execute(async (_, context) => {
        found = await surveyStoppedHost(context)
      })
      return error ?? found
    }
    const Labels = { [LABEL.image]: '1.1.0' }
    await engine.docker.createContainer(`${HOST_NODE}_new`, {
      Image: 'serfnode',
      Env: HOST_ENV,
      Labels,
    })
    assert.match(String(await survey()), /several nodes: .*serfnode-host_new/)
    await engine.docker.startContainer(engine.id)
    assert.equal(await survey(), undefined)
  })

  test('is what up advises, which does not start it', async () => {
    const engine = await stopped('new')
    assert.match(String((await engine.execute(up)).error), /older than 1\.18\.0/)
    assert.deepEqual(await engine.describeNodes(), [`${HOST_NODE} old created`])
  })
})
