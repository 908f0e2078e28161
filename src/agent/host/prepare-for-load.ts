import { connectDocker } from '../../drivers/docker/client.ts'
import { createCredentialStore } from '../../drivers/docker/credentials.ts'
import { PATIENT_TIMEOUT_MS, patientWhile } from '../../runtime/health/patient-engine.ts'
import { watchLoad } from '../../runtime/health/watch-load.ts'
import { LOGIN_FILES } from '../node/paths.ts'
import { protectNode } from '../node/protect-node.ts'
import type { HostContext, IdentifiedHost } from './host-context.ts'
import { createRouterProtection } from './protect-router.ts'

/** What keeps a host working while it is busy. Its `engine` waits longer then. */
export const prepareForLoad = ({
  engine,
  node: { boot, log },
  signal,
}: IdentifiedHost): Pick<HostContext, 'load' | 'engine' | 'protectRouter'> => {
  const load = watchLoad({ log })
  const patient = connectDocker({
    socketPath: engine.socketPath,
    logins: createCredentialStore(LOGIN_FILES),
    timeoutMs: PATIENT_TIMEOUT_MS,
  })
  return {
    load,
    engine: { ...engine, docker: patientWhile(load.isStrained, engine.docker, patient) },
    protectRouter: createRouterProtection({
      engine,
      cluster: boot.cluster,
      hasLoweredOwnScore: () => protectNode(engine, { log, signal }),
      log,
      signal,
    }),
  }
}
