import { requireHost } from '../../connect/nodes/find-host.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { OperationContext } from '../context.ts'
import { readServiceFailure } from '../project/outcome.ts'
import { applySpecs } from '../up/apply-specs.ts'

/** As long as the recipes allow for their first start. */
const TIMEOUT_S = 3_600

/** Stores specs as they are, which runs a job again. Throws unless the `awaited` services get ready. */
export const deploySpecs = async (
  project: string,
  specs: Specs,
  awaited: readonly string[],
  context: OperationContext,
): Promise<void> => {
  const deps = { host: await requireHost(context), progress: createProgress(context.err), context }
  const { services, versions } = await applySpecs(project, specs, { timeoutS: TIMEOUT_S }, deps)
  const requested = awaited.map(
    (name) => [name, versions.get(name) ?? specs[name]?.version ?? ''] as const,
  )
  const failure = await readServiceFailure(deps, services, new Map(requested))
  if (failure) throw failure
}
