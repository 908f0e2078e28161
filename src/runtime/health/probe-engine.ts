import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

export type ProbeDocker = Pick<Docker, 'stats' | 'version' | 'inspectContainer'>

type ProbeSubject = { containerId: string; hasContainerd: boolean }

/**
 * Rejects if the engine fails two different calls in a row. `containerId` names a running container.
 *
 * dockerd answers pings, lists and inspections from its own memory, also while its containerd hangs.
 * A sample of `stats` is the cheapest call that needs both. `version` does too, but starts programs.
 */
export const probeEngine = async (docker: ProbeDocker, subject: ProbeSubject): Promise<void> => {
  const { containerId, hasContainerd } = subject
  try {
    await sample(docker, subject)
  } catch (error) {
    // An engine without cgroups refuses every sample, and should not start programs each time.
    const isRefused = hasContainerd && !isDockerError(error, 'timeout')
    await (isRefused ? docker.inspectContainer(containerId) : docker.version())
  }
}

type BusyEngine = {
  isStrained(): Promise<boolean>
  /** Rejects unless the engine answers at once. */
  pingBriefly(): Promise<unknown>
  /** A client with a long deadline. */
  patient: ProbeDocker
}

/**
 * Like `probeEngine`, but on a strained host a probe that has timed out gets one long call more. Not
 * so if dockerd answers a ping at once: it then has the CPU, and something that it needs hangs.
 */
export const probeBusyEngine = async (
  docker: ProbeDocker,
  subject: ProbeSubject,
  { isStrained, pingBriefly, patient }: BusyEngine,
): Promise<void> => {
  try {
    await probeEngine(docker, subject)
  } catch (error) {
    if (!isDockerError(error, 'timeout') || !(await isStrained())) throw error
    const isPrompt = await pingBriefly().then(
      () => true,
      () => false,
    )
    if (isPrompt) throw error
    await sample(patient, subject)
  }
}

const sample = (docker: ProbeDocker, { containerId, hasContainerd }: ProbeSubject) =>
  hasContainerd ? docker.stats(containerId) : docker.inspectContainer(containerId)
