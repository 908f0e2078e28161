import { pause } from '../../src/lib/time.ts'
import { LOCAL_ARCH } from '../../src/operations/base-image/node-runtime.ts'
import type { DockerCli } from '../setup/docker.ts'
import { ensureEngine, stopEngineIfOurs } from '../setup/engine.ts'
import type { BuildContext } from '../setup/example.ts'
import { ensureImage } from '../setup/image.ts'
import type { Steps } from '../setup/steps.ts'
import { otherTestRuns } from './other-runs.ts'
import { sweepTests } from './sweep.ts'

export type TestEngine = { docker: DockerCli; isOurs: boolean }

const MAX_SWEEPS = 5
const SWEEP_PAUSE_MS = 1_000

const sweep = async (
  docker: DockerCli,
  steps: Steps,
  { when, until }: { when: string; until: number },
): Promise<void> => {
  const others = await otherTestRuns()
  if (others.length > 0) {
    steps.print(`     nothing swept: other tests are running in process ${others.join(', ')}`)
    return
  }
  // A container that an interrupted test had requested may appear only after the first sweep.
  for (let attempt = 0; attempt < MAX_SWEEPS; attempt += 1) {
    if (attempt > 0) await pause(SWEEP_PAUSE_MS)
    const swept = await sweepTests(docker, until)
    if (swept.length === 0) return
    steps.print(`     swept ${when}: ${swept.join(', ')}`)
  }
}

/** Ensures an engine with this project's image. `use` gets the engine early, so that it is cleaned up on failure. */
export const setUp = async (
  steps: Steps,
  signal: AbortSignal,
  use: (engine: TestEngine) => void,
): Promise<BuildContext> => {
  const arch = LOCAL_ARCH
  const engine = await ensureEngine(steps, 'test', signal)
  use(engine)
  const { docker } = engine
  await sweep(docker, steps, { when: 'from an earlier run', until: performance.timeOrigin })
  const { name, base } = await ensureImage({ docker, arch, steps }, signal)
  // Tests know the base image by this name, wherever it came from.
  await docker(['tag', base, 'serfnode-base:trixie'])
  return { docker, steps, base, name }
}

/** Removes what the tests left, also after an interruption. */
export const tearDown = async ({ docker, isOurs }: TestEngine, steps: Steps): Promise<void> => {
  await sweep(docker, steps, { when: 'at the end', until: Infinity })
  if (isOurs) await stopEngineIfOurs(docker, 'test', steps)
}
