// Runs commands on one host of a simulated cluster, whose node is the real scheduler and custodian.

import type { TestContext } from 'node:test'
import { toProblem } from '../../../src/api/server/problem.ts'
import { runCli } from '../../../src/cli/run-cli.ts'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { requirePromotable } from '../../../src/policies/custody/promotion.ts'
import { findRisks } from '../../../src/policies/risks/find-risks.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { simulate } from '../../../src/scheduler/simulate.ts'
import { forgetVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { fakeBridge } from '../../connect/fake-bridge.ts'
import type { CustodySimulation } from '../../policies/custody/simulated-custody.ts'
import { diagnoseView } from '../../policies/simulated-policies.ts'

export const commandsOn = async (t: TestContext, sim: CustodySimulation, id: string) => {
  const host = createStockedHost(t)
  await host.startNode()
  const view = () => sim.host(id).view!
  const clock = () => sim.host(id).table.now()
  // A second mock would restore the first, and not the clock.
  t.mock.reset()
  t.mock.method(performance, 'now', () => sim.time.now)
  /** Called before each request that changes something. */
  const hooks = { beforeChange: (_path: string): unknown => undefined }

  const change = async (path: string, body: { id: string; service: string }): Promise<unknown> => {
    await hooks.beforeChange(path)
    if (path === '/v1/volumes/move')
      return { id: sim.ask(id, ({ move }) => move(view(), body.service, undefined)) }
    if (path === '/v1/volumes/promote') {
      sim.ledger.mayLag = true
      const promoted = sim.ask(id, ({ promote }) => promote(view(), body))
      await Promise.allSettled([promoted, sim.run(2_000)])
      return { id: await promoted }
    }
    if (path === '/v1/volumes/forget') {
      const { volumes } = body as unknown as { volumes: { name: string }[] }
      const isListed = ({ name }: { name: string }) => volumes.some((each) => each.name === name)
      sim.on(id, (table) => forgetVolumes(table, view(), isListed))
      return sim.run(10_000)
    }
    sim.on(id, (table) => updateHostSpec(table, view(), path.slice('/v1/hosts/'.length), body))
    return sim.run(100)
  }
  const read = async (path: string, query: URLSearchParams): Promise<object> => {
    if (query.has('watch')) await sim.run(3_000)
    if (path === '/v1/projects') return { services: toServiceViews(view(), new Map()) }
    if (path === '/v1/members') return { members: [] }
    if (path === '/v1/risks') return { hosts: sim.hosts.length, risks: findRisks(view(), clock()) }
    return {
      index: '1',
      problems: diagnoseView(view(), clock()),
      ...toPlacementView(
        simulate(view(), {
          drained: query.get('drained') ?? undefined,
          dead: query.get('without')?.split(','),
        }),
        0,
      ),
    }
  }
  const execStream = fakeBridge(async ({ method, path: url, body }) => {
    const [path = '', query] = url.split('?')
    if (method === 'GET') return read(path, new URLSearchParams(query))
    const request = JSON.parse(body)
    try {
      return request.dry_run ? requirePromotable(view(), request) : await change(path, request)
    } catch (error) {
      throw new NodeError({ ...toProblem(error), detail: (error as Error).message })
    }
  })
  Object.assign(host.docker, { execStream })

  /** On a terminal, whose user says yes after `meanwhile`. */
  const agree = async (line: string, meanwhile?: () => unknown) => {
    let text = ''
    const write = (part: string): void => {
      text += part
    }
    const screen = createScreen({ isTTY: true, write } as never, {})
    const stdin = {
      isTTY: true,
      async *[Symbol.asyncIterator]() {
        await meanwhile?.()
        yield Buffer.from('y\n')
      },
    }
    const code = await runCli(line.split(' '), {
      ...host.context(),
      stdin,
      out: screen,
      err: screen,
    })
    return { code, text, questions: text.split('Continue?').length - 1 }
  }
  return { ...host, hooks, agree, hostIds: () => [...view().state.hosts.keys()].sort().join(' ') }
}
