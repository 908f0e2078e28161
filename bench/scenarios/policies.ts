import assert from 'node:assert/strict'
import { eventually, untilEqual } from '../../test/support/eventually.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { startReceiver } from '../../test/support/lab/receiver.ts'
import { joinHosts, replicasOn, serving, untilSettled, up } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const measureAlerts = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [h1, receiver] = [lab.host('h1'), await startReceiver(lab.host('h4'))]
  const destination = { webhook: `${receiver.url}/hook`, resolve_after: '3s' }
  await up(h1, { 'x-serfnode': { alerts: destination }, services: { web: serving('web') } })
  await joinHosts(h1, lab.hosts.slice(1, 3))
  const untilMessage = (host: string, since: number): Promise<number> =>
    eventually(
      async () => {
        const message = (await receiver.requests('/hook')).find(
          ({ at, body }) => at > since && body.includes(`${host} is lost`),
        )
        assert.ok(message, `no message about ${host}`)
        return message.at
      },
      { every: 1_000 },
    )
  const samples: number[] = []
  const remark = await runSeries(context, 'power cuts', context.runs(6), async (number) => {
    const [victim, diedAt] = [`h${(number % 3) + 1}`, Date.now()]
    await lab.kill(victim)
    const sentAt = await untilMessage(victim, diedAt)
    samples.push((sentAt - diedAt) / 1000)
    await lab.boot(victim)
    await untilMessage(victim, sentAt)
    await untilSettled(lab.host(victim), 3)
  })
  return [
    {
      name: 'one of three hosts dies: until the alert arrives',
      measured: `from the power cut until a webhook receiver has the message; each host dies in turn, so also the one that sends${remark}`,
      unit: 's',
      samples,
      target: { of: 'max', atMost: 20 },
    },
  ]
}

const HOLD_CONNECTIONS =
  'exec 3<>$0 4<>$0 5<>$0 6<>$0; until rm /run/calm 2>/dev/null; do sleep 1; done'

const measureGrowth = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const h1 = lab.host('h1')
  const autoscale = { min: 1, max: 2, connections: 2, scale_down_after: '15s' }
  await up(h1, {
    services: { web: { ...serving('web'), ports: ['8080:80'], 'x-serfnode': { autoscale } } },
  })
  await joinHosts(h1, lab.hosts.slice(1))
  const count = async (): Promise<number> => (await replicasOn(lab.hosts)).length
  const samples: number[] = []
  const remark = await runSeries(context, 'bursts', context.runs(3), async () => {
    const loadedAt = Date.now()
    const grow = async (): Promise<void> => {
      await untilEqual(count, 2)
      const starts = (await replicasOn(lab.hosts)).map((line) =>
        Date.parse(line.split(' ').at(-1) ?? ''),
      )
      samples.push((Math.max(...starts) - loadedAt) / 1000)
    }
    await Promise.all([
      h1.exec(['bash', '-ec', HOLD_CONNECTIONS, '/dev/tcp/127.0.0.1/8080']),
      grow().finally(() => h1.exec(['touch', '/run/calm'])),
    ])
    await untilEqual(count, 1)
  })
  return [
    {
      name: 'load arrives: until a further replica runs',
      measured: `from opening twice the target number of connections until the start of the second container, on three hosts${remark}`,
      unit: 's',
      samples,
      target: { of: 'max', atMost: 30 },
    },
  ]
}

export const alerts: Scenario = {
  name: 'alerts',
  title: 'the alert for a dead host',
  run: (context) => withLab(context, 4, (lab) => measureAlerts(lab, context)),
}

export const autoscaling: Scenario = {
  name: 'autoscaling',
  title: 'a service grows under load',
  run: (context) => withLab(context, 3, (lab) => measureGrowth(lab, context)),
}
