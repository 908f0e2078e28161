// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, serving, up } from '../../support/lab/shop.ts'

/** Long enough for a probe to fail, and too short for Serf's verdict, which takes 5 s. */
const PAUSE_SERF = 's6-svc -p /run/service/serf; sleep 3; s6-svc -c /run/service/serf'

describe('the successor of a host that falls silent', { skip: noLab() }, () => {
  let lab: Lab
  let h3: LabHost

  const statesOfOthers = async (): Promise<string[]> => {
    const list = ['ps', '-a', '--filter', 'name=shop-web', '--format', '{{.State}}']
    const states = await Promise.all(['h1', 'h2'].map((name) => lab.host(name).docker(...list)))
    return states.filter(Boolean)
  }
  const filterTunnel = async (action: '-I' | '-D'): Promise<void> => {
    const script = `for protocol in udp tcp; do
      iptables -t raw $1 PREROUTING -i eth0 -p $protocol -m multiport --ports 7840 -j DROP; done`
    await h3.exec(['sh', '-ec', script, 'sh', action])
  }
  const startedAt = () => h3.docker('inspect', '-f', '{{.State.StartedAt}}', 'shop-web-1')

  before(async () => {
    lab = await openLab({ hosts: 3 })
    h3 = lab.host('h3')
    await up(h3, { services: { web: serving('ok') } })
    await joinHosts(h3, [lab.host('h1'), lab.host('h2')])
  })
  after(() => lab?.close())

  test('creates the container, and removes it unstarted if the host answers again', async () => {
    const original = await startedAt()
    await filterTunnel('-I')
    await eventually(async () => {
      await h3.docker('exec', 'serfnode-host', 'sh', '-ec', PAUSE_SERF)
      await eventually(async () => assert.deepEqual(await statesOfOthers(), ['created']), {
        within: 8_000,
      })
    })
    assert.match(
      await run(lab.host('h1'), 'ps'),
      /h1 +up +0\nh2 +up +0\n.*shop\/web\.1 .* running .* h3/s,
    )
    await filterTunnel('-D')
    const seen = new Set<string>()
    await eventually(async () => {
      const states = await statesOfOthers()
      for (const state of states) seen.add(state)
      assert.deepEqual(states, [])
    })
    assert.deepEqual([seen.has('running'), await startedAt()], [false, original])
  })

  test('starts it if the host is dead', async () => {
    await lab.kill('h3')
    await untilEqual(statesOfOthers, ['running'])
  })
})
