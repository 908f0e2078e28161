import { ensureAnsibleImage } from '../../../scripts/setup/ansible.ts'
import { createDockerCli } from '../../../scripts/setup/docker.ts'
import { findEngineHost } from '../../../scripts/setup/engine-socket.ts'
import { createSteps } from '../../../scripts/setup/steps.ts'
import { BASE } from '../images.ts'

const BUILD_TIMEOUT_MS = 900_000

/** Returns the name of the image. Builds it if the test runner has not. */
export const ansibleImage = async (
  which: Parameters<typeof ensureAnsibleImage>[0],
): Promise<string> => {
  const socket = (await findEngineHost(process.env)).replace(/^unix:\/\//, '')
  const context = { docker: createDockerCli(socket), steps: createSteps(), base: BASE }
  return ensureAnsibleImage(which, context, AbortSignal.timeout(BUILD_TIMEOUT_MS))
}
