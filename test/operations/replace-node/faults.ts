import assert from 'node:assert/strict'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { observeHostNode } from '../../../src/operations/hosts/host-node.ts'
import { NO_CLUSTER } from '../../../src/operations/images/cluster-images.ts'
import type { Preparation } from '../../../src/operations/up/observe.ts'
import { planPreparation, planReturn } from '../../../src/operations/up/prepare-steps.ts'
import { runSteps } from '../../../src/operations/up/step.ts'
import type { Command, Fault, NodeEngine } from './node-engine.ts'

/** The steps of `up` that concern the node. */
export const up: Command = async (docker, given) => {
  const context = { ...given, docker: async () => docker }
  const node = await observeHostNode(docker, await docker.listContainers({ all: true }), context)
  const cluster = node.container || node.needsStart ? {} : NO_CLUSTER
  const observed = { node, cluster } as never
  const steps = [...planReturn(observed, {}), ...planPreparation(observed, context)]
  const state = { docker, progress: createProgress(context.err) } as Preparation
  await runSteps({ steps, state }, context, 'images')
  await state.connection
}
export const succeed = async (engine: NodeEngine, command: Command) => {
  const result = await engine.execute(command)
  assert.ifError(result.error)
  return result
}

/** Runs `check` on a fresh engine for each call that the command makes, with a fault at that call. */
export const atEachCall = async <Engine extends NodeEngine>(
  type: Fault['type'],
  command: Command,
  prepare: () => Promise<Engine>,
  check: (engine: Engine, error: Error | undefined) => Promise<void>,
): Promise<void> => {
  const { calls } = await (await prepare()).execute(command)
  const runs = calls.map(async (call, at) => {
    // A kill before a read leaves the same as one before the next change, and a read whose response
    // is dropped is the same as one that is refused.
    if (type !== 'refuse' && /^(list|inspect|read)/.test(call)) return
    const engine = await prepare()
    const { error } = await engine.execute(command, { type, at })
    await check(engine, error).catch((cause) => {
      throw new Error(`${type} at call ${at}, ${call}: ${cause.message}`, { cause })
    })
  })
  await Promise.all(runs)
}
