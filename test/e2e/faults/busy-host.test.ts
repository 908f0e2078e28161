// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { CPU_SHARES, OOM_SCORE_ADJ } from '../../../src/runtime/health/protect-container.ts'
import type { DiagnosedPlacement } from '../../../src/views/diagnosis/problem.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import { hangEngine, prepareCrash } from '../../support/lab/engine-faults.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { labNames } from '../../support/lab/names.ts'
import { confineToOneCore, HOG } from '../../support/lab/one-core.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, replicasOn, serving, untilSettled, up } from '../../support/lab/shop.ts'

const OWN_CONTAINERS = ['serfnode-host', 'serfnode-router']
const ON_H2 = { deploy: { placement: { constraints: ['node.hostname == h2'] } } }

const CAP_SYS_RESOURCE = 24n
const capabilities = /^CapBnd:\s+(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]
const mayLowerScores = ((BigInt(`0x${capabilities}`) >> CAP_SYS_RESOURCE) & 1n) === 1n

const checked = (check: string) => ({
  services: {
    app: {
      ...serving('app'),
      ...ON_H2,
      healthcheck: { test: check, interval: '2s', timeout: '10s', retries: 1 },
    },
  },
})

describe('a host whose only core is saturated', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let web: string[]
  /** Unlike `run`, it keeps the lines about load. */
  const print = async (...argv: string[]) => (await commandOn(h1, argv)).stdout
  const placement = async (): Promise<DiagnosedPlacement> =>
    JSON.parse(await print('ps', '--services', '--json'))
  const deploy = async (project: string, check: string) => {
    const file = `/srv/${project}/compose.yaml`
    await h1.write(file, JSON.stringify(checked(check)))
    return commandOn(h1, ['up', '-f', file], { HOME: '/srv/home/root', TMPDIR: '/srv' })
  }
  const oomScores = async (host: LabHost, container: string): Promise<string[]> => {
    // Leaves out the tunnel's check process (`perl -e`), which the node restarts if it is killed.
    const filter = container === 'serfnode-router' ? '&& $3 != "-e"' : ''
    const script = `docker top "$0" -o pid,args | awk 'NR > 1 ${filter} { print $1 }' | while read -r pid; do cat /proc/$pid/oom_score_adj; done`
    return [...new Set((await host.exec(['sh', '-c', script, container])).split('\n'))].sort()
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, { services: { web: serving('web') } })
    await joinHosts(h1, [h2])
    await up(h1, { services: { web: { ...serving('web'), ...ON_H2 } } })
    await up(h1, { services: { web: serving('web') } })
    for (const { code, stderr } of await Promise.all([
      deploy('slow', 'true'),
      deploy('bad', 'true'),
    ]))
      assert.equal(code, 0, stderr)
    await untilSettled(h1, 2)
    web = await replicasOn([h1, h2])
    assert.match(`${web}`, /^h2 shop-web-1 [^,]*$/)
  })
  after(() => lab?.close())

  test('has more CPU shares for node and router, whether `up` or `docker run` made the node', async () => {
    const format = '{{.HostConfig.CpuShares}} {{.HostConfig.RestartPolicy.Name}}'
    for (const host of [h1, h2]) {
      await untilEqual(
        () => host.docker('inspect', '-f', format, ...OWN_CONTAINERS),
        `${CPU_SHARES} unless-stopped\n${CPU_SHARES} always`,
      )
    }
    assert.equal(await h2.docker('inspect', '-f', '{{.HostConfig.CpuShares}}', 'shop-web-1'), '0')
  })

  test('has a lower OOM score for them, or logs that its engine refuses that', async () => {
    if (mayLowerScores) {
      for (const name of OWN_CONTAINERS)
        await untilEqual(() => oomScores(h2, name), [`${OOM_SCORE_ADJ}`])
    } else {
      const log = () => h2.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])
      await untilMatch(log, /does not allow a lower OOM score for this node/)
    }
    assert.deepEqual(await oomScores(h2, 'shop-web-1'), ['0'])
  })

  test('changes no score outside the container, and none that a process has raised', async () => {
    const script = `(echo 500 >/proc/self/oom_score_adj; : >/tmp/raised; exec sleep 60) &
      until [ -e /tmp/raised ]; do sleep 0.1; done
      /usr/lib/serfnode/oom-score 100 self; cat /proc/$$/oom_score_adj /proc/$!/oom_score_adj; kill $!`
    const flags = ['--rm', '--pid', 'container:shop-web-1', '--entrypoint', 'sh']
    assert.equal(await h2.docker('run', ...flags, IMAGE, '-c', script), 'ready\n100\n500')
    assert.deepEqual(await oomScores(h2, 'shop-web-1'), ['0'])
  })

  test('is shown as overloaded, which is no problem', async () => {
    await confineToOneCore(h2, labNames(lab.id).cgroup)
    await h2.docker('run', '-d', ...HOG)
    for (const command of [['ps'], ['host', 'ls'], ['status']])
      await untilMatch(() => print(...command), /h2 is overloaded: (CPU pressure|load average) \d+/)
    const { hosts, problems } = await placement()
    assert.deepEqual([hosts.map(({ state }) => state), problems], [['up', 'up'], []])
  })

  test('keeps an update whose check times out, rolls back a bad one, and moves nothing', async () => {
    const failing = deploy('bad', 'false')
    const slow = deploy('slow', 'test -e /go || sleep 20')
    await untilMatch(() => print('ps'), /^slow\/app\.1 .*unhealthy/m)
    const { code, stderr } = await failing
    assert.equal(code, 1)
    assert.match(stderr, /app was not updated and runs as before: is unhealthy/)
    const release = 'for id in $(docker ps -qf name=slow-app); do docker exec "$id" touch /go; done'
    await h2.exec(['sh', '-ec', release])
    const result = await slow
    assert.equal(result.code, 0, result.stderr)
    assert.deepEqual(await replicasOn([h1, h2]), web)
    assert.doesNotMatch(
      await h2.exec(['sh', '-c', 'docker logs serfnode-host 2>&1']),
      /does not answer/,
    )
  })

  test('still fails over when its engine hangs, without the advice to restart Docker', async () => {
    const crash = await prepareCrash(h2, 'shop-web-1')
    const resume = await hangEngine(h2)
    await crash()
    await eventually(async () => {
      const { state, warnings } = (await placement()).hosts[1]!
      assert.equal(state, 'degraded')
      assert.match(warnings[0] ?? '', /does not answer .*; the host is overloaded/)
    })
    await untilMatch(async () => `${await replicasOn([h1])}`, /shop-web-1/)
    await resume()
    await h2.docker('rm', '-f', 'hog')
    await untilSettled(h1, 2)
  })
})
