import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'
import { docker } from '../../test/support/docker.ts'
import { handlerFiles } from '../../test/support/handler-files.ts'
import { connectToNode } from '../kit/connect-to-node.ts'
import { timingModule, watchStream } from '../kit/event-times.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { startNodes } from '../kit/nodes.ts'
import type { Scenario } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'

const BURST = 50
/** A node's sustained rate limit is ten events a second. */
const EVERY_MS = 5_200
const SLEEPER = '#!/bin/sh\nsleep 1\n'

/** Sends bursts of events to a node whose handler sleeps a second per event, and to one without it. */
export const bursts: Scenario = {
  name: 'bursts',
  title: 'bursts of events, next to a slow handler',
  run: async (context) => {
    const { cluster, signal, note } = context
    const total = context.amount(1_000, 100)
    const start = async (role: string, files: Record<string, string>): Promise<string> => {
      const folder = join(cluster.folder, role)
      mkdirSync(folder)
      const node = await cluster.start(role, { role, args: handlerFiles(folder, files) })
      await docker('exec', node, '/me')
      return node
    }
    const module = { 'tick.mjs': timingModule('tick') }
    const beside = await start('beside', { ...module, 'user.tick.sh': SLEEPER })
    const alone = await start('alone', module)
    const [sender] = await startNodes(context, ['sender'])
    const isKnown = () =>
      lookupAddress(sender!.hostsFile, 'beside') && lookupAddress(sender!.hostsFile, 'alone')
    await until('they know each other', isKnown, { signal })
    const api = await connectToNode(sender!.container)
    const streams = [
      await watchStream(context, beside, 'tick'),
      await watchStream(context, alone, 'tick'),
    ]
    try {
      for (let sent = 0; sent < total; sent += BURST) {
        note(`${sent} events`)
        const next = performance.now() + EVERY_MS
        for (let index = sent; index < sent + BURST; index += 1)
          await api.raise('tick', String(index))
        await pause(Math.max(0, next - performance.now()), signal)
        signal.throwIfAborted()
      }
      const [slow, quiet] = await Promise.all(streams.map((stream) => stream.latencies()))
      return [
        {
          name: `${total} events in bursts reach a module, next to a sleeping handler`,
          measured: `from the event in Serf's stream to the first line of a module, while another handler of the node sleeps for a second per event, ${BURST} at once; compared: the same events on a node without that handler. Of ${total} events the modules received ${slow!.length} and ${quiet!.length}`,
          unit: 'ms',
          samples: slow!,
          plain: { what: 'no sleeping handler', samples: quiet! },
        },
      ]
    } finally {
      for (const stream of streams) stream.end()
      api.close()
    }
  },
}
