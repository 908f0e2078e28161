import { INPUTS_LABEL } from '../../src/operations/base-image/build-base-image.ts'
import { createDockerCli, type DockerCli, imageId } from '../setup/docker.ts'
import { stopEngineIfOurs } from '../setup/engine.ts'
import { findEngineHost, probeEngine } from '../setup/engine-socket.ts'
import { SetupError } from '../setup/errors.ts'
import { exampleImages } from '../setup/example.ts'
import type { Steps } from '../setup/steps.ts'
import type { Demo } from './demo.ts'
import { DEMOS } from './demos.ts'
import { removeDemo } from './remove.ts'

/** The images that all demos are built from. */
const BASE_IMAGES = ['serfnode', 'serfnode-base:trixie']

const removeImages = async (
  docker: DockerCli,
  demos: Demo[],
  { step, print }: Steps,
): Promise<void> => {
  const demoImages = demos.flatMap(({ example }) => exampleImages(example).toReversed())
  const kept: string[] = []
  await step('remove the images', async (note) => {
    for (const name of demos.length === DEMOS.length
      ? [...demoImages, ...BASE_IMAGES]
      : demoImages) {
      note(name)
      if ((await imageId(docker, name)) === undefined) continue
      await docker(['rmi', name]).catch(() => kept.push(name))
    }
    // Prune the cached stage in which Node is stripped, and images that lost their tag to a newer one
    // while they were in use.
    for (const label of ['io.serfnode.stage', INPUTS_LABEL]) {
      await docker(['image', 'prune', '--force', '--filter', `label=${label}`])
    }
  })
  if (kept.length > 0) print(`     kept, because still in use: ${kept.join(', ')}`)
}

/** `npm run demo -- --stop`. */
export const stopDemos = async (
  demos: Demo[],
  steps: Steps,
  { images }: { images: boolean },
): Promise<void> => {
  const socket = (await findEngineHost(process.env)).replace(/^unix:\/\//, '')
  const state = await probeEngine(socket)
  if (state.type === 'absent' || state.type === 'silent') {
    steps.print('No Docker engine is running, so there is nothing to stop.')
    return
  }
  if (state.type === 'denied') {
    throw new SetupError('engine_denied', `permission denied for the Docker socket ${socket}`)
  }
  const docker = createDockerCli(socket)
  for (const demo of demos) await removeDemo(docker, demo, steps)
  if (images) await removeImages(docker, demos, steps)
  else steps.print('     images are kept; npm run demo -- --stop --images removes them too')
  await stopEngineIfOurs(docker, 'demo', steps)
}
