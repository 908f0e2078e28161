import { CommandError } from '../../../lib/command-error.ts'
import { remainingUpgradeMs } from '../../../spec/versions/upgrade-grace.ts'
import { listCopies } from '../../../views/diagnosis/copy-notes.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'

/** By name or id. A reinstalled machine may be up under the same name. Throws CommandError. */
export const findLostHost = (
  placement: PlacementView,
  name: string,
  serfnode: string,
): HostView => {
  const { hosts } = placement
  const named = hosts.filter((host) => host.id === name || host.name === name)
  const absent = named.filter((host) => !isHostReporting(host))
  const departed = absent.filter(({ left }) => left)
  const [lost, other] = departed.length > 0 ? departed : absent
  const upgradeS = Math.ceil(remainingUpgradeMs(lost?.labels, Date.now()) / 1000)
  if (upgradeS > 0 && !lost?.left) {
    throw new CommandError(
      'conflict',
      `${name} is being upgraded, and its services may still run`,
      {
        hint: `if it has died meanwhile, repeat this command in ${upgradeS} s`,
      },
    )
  }
  if (lost && !other) return lost
  if (lost) {
    const ids = absent.map(({ id }) => id).join(', ')
    throw new CommandError('conflict', `several hosts are called ${name}; use an id: ${ids}`)
  }
  const waiting = listWaitingServices(placement).join(' ')
  const unfinished = waiting
    ? `to finish an earlier removal: ${serfnode} promote ${waiting}`
    : `if an earlier command has removed or replaced it, see what runs: ${serfnode} ps`
  if (named.length > 0) {
    throw new CommandError('conflict', `${name} is up`, {
      hint: `${unfinished}\nto uninstall a host that works: ${serfnode} leave ${name}`,
    })
  }
  const names = hosts.map((host) => host.name).join(', ')
  throw new CommandError('not-found', `there is no host ${name}; there are: ${names}`, {
    hint: unfinished,
  })
}

const listWaitingServices = (placement: PlacementView): string[] => [
  ...new Set(
    listCopies(placement)
      .filter(({ from, lacks }) => !lacks && !placement.hosts.some(({ id }) => id === from))
      .flatMap(({ services }) => services),
  ),
]
