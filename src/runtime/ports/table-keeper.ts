// Keeps the host's port table equal to the planned routes, and knows which replicas it still serves.

import { isDeepStrictEqual } from 'node:util'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import { backoffMs, monotonicNow } from '../../lib/time.ts'
import type { PortTable } from '../../network/ports/port-route.ts'
import { createTableHelper, type TableHelperDocker } from './table-helper.ts'

export type TableKeeperOptions = {
  docker: TableHelperDocker & Pick<Docker, 'listNetworks'>
  image: string
  /** Why the engine can have no table. */
  obstacle: string | undefined
  renderTable(table: PortTable, bridges: readonly string[]): string
}

const EMPTY_TABLE: PortTable = { routes: [], holders: [], networks: [] }
const isEmptyTable = (table: PortTable): boolean => isDeepStrictEqual(table, EMPTY_TABLE)

const RETRY = { firstMs: 1_000, maxMs: 600_000 }
/** Longer than any replica drains. */
const RETIRED_MS = 600_000

export const createTableKeeper = ({ docker, image, obstacle, renderTable }: TableKeeperOptions) => {
  const helper = createTableHelper(docker, image)
  /** Undefined while it is unknown what an earlier node has left. */
  let applied: PortTable | undefined
  /** The engine has not told whether the last change took effect. */
  let isUncertain = false
  let wanted = EMPTY_TABLE
  let failure: { reason: string; count: number; retryAt: number } | undefined
  /** When an address last left the table. */
  let retiredAt = Number.NEGATIVE_INFINITY

  const listBridges = async (): Promise<string[]> =>
    (await docker.listNetworks()).flatMap(
      ({ Options }) => Options?.['com.docker.network.bridge.name'] ?? [],
    )

  const apply = async (table: PortTable): Promise<void> => {
    if (obstacle) return
    await helper.set(renderTable(table, await listBridges()))
    const remaining = backendsOf(table)
    if (!applied || backendsOf(applied).some((address) => !remaining.includes(address)))
      retiredAt = monotonicNow()
    applied = table
  }

  return {
    /** `mayExist`: an earlier node may have left a table. Never rejects. */
    sync: async (table: PortTable, mayExist: boolean): Promise<void> => {
      if (!mayExist) applied ??= EMPTY_TABLE
      const isWaiting = failure && monotonicNow() < failure.retryAt
      if (isWaiting && isDeepStrictEqual(table, wanted)) return
      wanted = table
      try {
        if (isUncertain || !isDeepStrictEqual(table, applied)) await apply(table)
        isUncertain = false
        failure = undefined
      } catch (error) {
        isUncertain ||= isDockerError(error) && error.retryable
        const count = failure?.count ?? 0
        const retryAt = monotonicNow() + backoffMs(count, RETRY)
        failure = { reason: describeError(error), count: count + 1, retryAt }
      }
    },
    /** Starts the helper ahead of a change that is expected soon. */
    prepare: (): void => {
      if (failure || obstacle) return
      helper.start().catch(() => {
        // The change itself reports the error.
      })
    },
    retryAt: (): number => failure?.retryAt ?? Number.POSITIVE_INFINITY,
    /** Why the wanted routes are not in effect. */
    problem: (): string | undefined =>
      isEmptyTable(wanted) ? undefined : (obstacle ?? failure?.reason),

    isWanted: (): boolean => !isEmptyTable(wanted),
    /** The addresses that get new connections from the table, or still have some. */
    usedAddresses: async (): Promise<string[]> => {
      const routed = backendsOf(applied ?? EMPTY_TABLE)
      if (monotonicNow() - retiredAt > RETIRED_MS) return routed
      return [...routed, ...(await helper.listConnected().catch(() => []))]
    },
    /** For when no port is left, or the node stops. */
    close: (): Promise<void> => {
      retiredAt = Number.NEGATIVE_INFINITY
      return helper.close()
    },
  }
}

const backendsOf = ({ routes }: PortTable): string[] => routes.flatMap(({ backends }) => backends)
