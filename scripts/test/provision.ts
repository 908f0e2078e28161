import { ensureAnsibleImage } from '../setup/ansible.ts'
import { ensureAptProgram } from '../setup/apt.ts'
import { ensureChromium } from '../setup/chromium.ts'
import { ensureCompose } from '../setup/compose.ts'
import { ensureProgram, isCondaProgram } from '../setup/conda.ts'
import { type BuildContext, EXAMPLES, ensureExample } from '../setup/example.ts'
import { ensureImage } from '../setup/image.ts'
import { ensureNewestEngine } from '../setup/newest-engine.ts'
import { ensurePebble } from '../setup/pebble.ts'
import { ensureShellcheck } from '../setup/shellcheck.ts'
import { ensureVm } from '../setup/vm.ts'
import type { Need } from './declaration.ts'

/** Builds or installs what a need stands for. */
export const provide = async (
  need: Need,
  context: BuildContext,
  signal: AbortSignal,
): Promise<void> => {
  if (need === 'chromium') await ensureChromium(context.steps, signal)
  if (need === 'restic' || need === 'rsync') await ensureAptProgram(need, context.steps, signal)
  if (need === 'wireguard')
    await ensureAptProgram('wireguard-go', context.steps, signal, ['wireguard-tools'])
  if (need === 'python3' || need === 'openssl' || need === 'curl')
    await ensureAptProgram(need, context.steps, signal)
  if (isCondaProgram(need)) await ensureProgram(need, context.steps, signal)
  // It checks the commands of a workflow only if it finds ShellCheck.
  if (need === 'actionlint') await ensureShellcheck(context.steps, signal)
  if (need === 'compose') await ensureCompose(context.steps, signal)
  if (need === 'newest-engine') await ensureNewestEngine(context, signal)
  if (need === 'certutil') await ensureAptProgram(need, context.steps, signal)
  if (need === 'pebble') {
    for (const tool of ['openssl', 'curl']) await ensureAptProgram(tool, context.steps, signal)
    await ensurePebble(context, signal)
  }
  if (need === 'vm') await ensureVm(context.steps, signal)
  if (need === 'arm64') await ensureImage({ ...context, arch: 'arm64' }, signal)
  if (need === 'ansible') {
    await ensureAnsibleImage('control-machine', context, signal)
    await ensureAnsibleImage('bare', context, signal)
    await ensureAnsibleImage('compose-module', context, signal)
  }
  const example = EXAMPLES.find(({ folder }) => need === `example:${folder}`)
  if (example === undefined) return
  for (const part of [...(example.uses ?? []), example]) await ensureExample(part, context, signal)
}

type Provisioning = {
  /**
   * Resolves when all of `needs` are provided or have failed; undefined if there is nothing to wait for.
   * A test whose image is missing fails with its own message.
   */
  ready(needs: readonly Need[]): Promise<unknown> | undefined
  /** Rejects with the reason of the first failure. */
  finished(): Promise<unknown>
}

/** Provides each need once, one at a time and in the given order, so that tests get the rest of the machine. */
export const startProvisioning = (
  needs: readonly Need[],
  provideOne: (need: Need) => Promise<void>,
): Provisioning => {
  const results: Promise<void>[] = []
  const settled = new Map<Need, Promise<void>>()
  let previous = Promise.resolve()
  for (const need of new Set(needs)) {
    // These two come with the engine and the main image.
    if (need === 'serf' || need === 'docker') continue
    const result = previous.then(() => provideOne(need))
    results.push(result)
    previous = result.catch(() => {}) // reported by `finished`
    settled.set(need, previous)
  }
  return {
    ready: (declared) => {
      const pending = declared.flatMap((need) => settled.get(need) ?? [])
      return pending.length > 0 ? Promise.all(pending) : undefined
    },
    finished: () => Promise.all(results),
  }
}
