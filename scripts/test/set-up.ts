import { LOCAL_ARCH } from '../../src/cli/image/node-runtime.ts'
import { pause } from '../../src/lib/time.ts'
import type { DockerCli } from '../setup/docker.ts'
import { ensureEngine, stopEngineIfOurs } from '../setup/engine.ts'
import { ensureImage } from '../setup/image.ts'
import type { Steps } from '../setup/steps.ts'
import { otherTestRuns } from './other-runs.ts'
import type { Images } from './provision.ts'
import { sweepTests } from './sweep.ts'

/** The engine that the tests run on. */
export type Engine = { docker: DockerCli; isOurs: boolean }

const ROUNDS = 5
const ROUND_MS = 1_000

const sweep = async (
  docker: DockerCli,
  steps: Steps,
  { when, until }: { when: string; until: number },
): Promise<void> => {
  const others = await otherTestRuns()
  if (others.length > 0) {
    steps.say(`     nothing swept: process ${others.join(', ')} runs tests too`)
    return
  }
  // What a test had asked the engine for when it was cut short may come after the first look.
  for (let round = 0; round < ROUNDS; round += 1) {
    if (round > 0) await pause(ROUND_MS)
    const swept = await sweepTests(docker, until)
    if (swept.length === 0) return
    steps.say(`     swept ${when}: ${swept.join(', ')}`)
  }
}

/** Brings up an engine with the image of this project; `use` gets the engine as soon as it is there. */
export const setUp = async (
  steps: Steps,
  signal: AbortSignal,
  use: (engine: Engine) => void,
): Promise<Images> => {
  const arch = LOCAL_ARCH
  const engine = await ensureEngine(steps, 'test', signal)
  use(engine)
  const { docker } = engine
  await sweep(docker, steps, { when: 'of an earlier run', until: performance.timeOrigin })
  const { name, base } = await ensureImage({ docker, arch, steps }, signal)
  // The name under which tests know the base, wherever it came from.
  await docker(['tag', base, 'serfnode-base:trixie'])
  return { docker, steps, base, name }
}

/** Interrupted or not: what is to be removed is removed. */
export const tearDown = async ({ docker, isOurs }: Engine, steps: Steps): Promise<void> => {
  await sweep(docker, steps, { when: 'at the end', until: Infinity })
  if (isOurs) await stopEngineIfOurs(docker, 'test', steps)
}
