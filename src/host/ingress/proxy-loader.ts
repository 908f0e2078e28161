// Brings one bundle at a time into the proxy's container, and remembers how that went.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { describeError } from '../../lib/errors.ts'
import { PROXY_BUNDLE, PROXY_RELOAD_COMMAND } from '../../network/ingress/proxy-command.ts'
import type { PolicyContext } from '../policies/policy-context.ts'

const MIN_RETRY_MS = 1_000
const MAX_RETRY_MS = 60_000

/** With neither `isLoaded` nor `problem`, the outcome is still open. */
type LoadStatus = { isLoaded?: boolean; problem?: string | undefined; retryInMs?: number }

type LoadResult = {
  run: string
  bundle: string
  problem: string | undefined
  failures: number
  at: number
}

export const createProxyLoader = ({
  deliverFile,
  now,
  wake,
}: Pick<PolicyContext, 'deliverFile' | 'now' | 'wake'>) => {
  let last: LoadResult | undefined
  let isBusy = false

  const deliver = async (container: ContainerInspect, bundle: string, failures: number) => {
    isBusy = true
    const file = { ...PROXY_BUNDLE, command: [...PROXY_RELOAD_COMMAND], text: bundle }
    const problem = await deliverFile(container, file).catch(describeError)
    last = {
      run: toRun(container),
      bundle,
      problem,
      failures: problem ? failures + 1 : 0,
      at: now(),
    }
    isBusy = false
    wake()
  }

  /** Begins a delivery if one is due. A container that has just started gets one too, as proof. */
  return (container: ContainerInspect, bundle: string): LoadStatus => {
    const result = last?.run === toRun(container) && last.bundle === bundle ? last : undefined
    const { failures = 0, at = -Infinity } = result ?? {}
    // One failure may only mean that the container was stopping.
    const problem = failures > 1 ? result?.problem : undefined
    if (isBusy) return { problem }
    if (result && failures === 0) return { isLoaded: true }
    const retryInMs = at + Math.min(MAX_RETRY_MS, MIN_RETRY_MS * 2 ** (failures - 1)) - now()
    if (retryInMs > 0) return { problem, retryInMs }
    void deliver(container, bundle, failures)
    return { problem }
  }
}

const toRun = ({ Id, State }: ContainerInspect): string => `${Id} ${State.StartedAt}`
