import { ensureAnsibleImage } from '../../../scripts/setup/ansible.ts'
import { createDockerCli } from '../../../scripts/setup/docker.ts'
import { findEngineHost } from '../../../scripts/setup/engine-socket.ts'
import { createSteps } from '../../../scripts/setup/steps.ts'
import { BASE } from '../images.ts'

const BUILD_MS = 900_000

/** Built by the first test that needs it. */
export const ansibleImage = async (which: 'control-machine' | 'bare'): Promise<string> => {
  const socket = (await findEngineHost(process.env)).replace(/^unix:\/\//, '')
  const given = { docker: createDockerCli(socket), steps: createSteps(), base: BASE }
  return ensureAnsibleImage(which, given, AbortSignal.timeout(BUILD_MS))
}
