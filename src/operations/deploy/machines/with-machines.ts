import { type SshLoginOptions, withSshEngine } from '../../../connect/engine/ssh-engine.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { SshHost } from '../../../drivers/docker/endpoint/ssh.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { HostInterface } from '../../../network/advertise/host-address/host-network.ts'
import type { OperationContext } from '../../context.ts'
import { type MachineFacts, readMachineFacts } from './machine-facts.ts'

/** A machine with an open login. */
export type OpenMachine = {
  login: SshLoginOptions
  host: SshHost
  docker: Docker
  facts: MachineFacts
}

/** ssh ends a login that has been idle for 30 s, and would need the password again. */
const KEEP_ALIVE_MS = 10_000

/** Logs in, reads the machine's facts, and stays logged in for as long as `use` runs. */
export const withMachine = <T>(
  login: SshLoginOptions,
  context: OperationContext,
  use: (machine: OpenMachine) => Promise<T>,
): Promise<T> =>
  withSshEngine(login, context, async (target) => {
    const progress = createProgress(context.err)
    progress.update(`checking ${target.host.at}`)
    const facts = await readMachineFacts(target, context.signal).finally(progress.done)
    const ignore = (): void => {}
    // The step that next needs a lost login reports that.
    const touch = () => target.host.run('', ignore, deadlineSignal(KEEP_ALIVE_MS)).catch(ignore)
    const timer = setInterval(touch, KEEP_ALIVE_MS)
    return use({ ...target, login, facts }).finally(() => clearInterval(timer))
  })

/** Logs in to one after the other, since ssh may ask. `failures` are the errors of those that are left out. */
export const withMachines = async <T>(
  [login, ...rest]: readonly SshLoginOptions[],
  context: OperationContext,
  use: (machines: OpenMachine[], failures: unknown[]) => Promise<T>,
): Promise<T> => {
  if (!login) return use([], [])
  let isOpen = false
  try {
    return await withMachine(login, context, (machine) => {
      isOpen = true
      return withMachines(rest, context, (others, failures) => use([machine, ...others], failures))
    })
  } catch (error) {
    if (isOpen || context.signal.aborted) throw error
    return withMachines(rest, context, (others, failures) => use(others, [error, ...failures]))
  }
}

/** The interfaces of each of the other machines. */
export const listCompanions = (
  machine: OpenMachine,
  all: readonly OpenMachine[],
): HostInterface[][] =>
  all.filter((other) => other !== machine).map(({ facts }) => facts.network.interfaces ?? [])
