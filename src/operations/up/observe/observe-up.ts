// The first step of `up`. It looks in three rounds, because some guards must stop `up` before it
// starts a node, and others before a build or pull moves the name of an image.
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../../context.ts'
import { readGitState } from '../../releases/git-state.ts'
import { confirmVerdicts } from '../confirm-verdicts.ts'
import type { UpOptions } from '../options.ts'
import { judgeCluster, judgeEngine } from '../plan/rules.ts'
import { createRealMeans } from './means.ts'
import { observeCluster, observeEngine } from './observe-cluster.ts'
import { observeDeploy } from './observe-deploy.ts'
import { readRequest } from './request.ts'

export const observeUp = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
) => {
  // Read now, because the user may edit or commit during a long build.
  const git = options.dryRun ? undefined : readGitState(project.source.directory, context)
  const request = await readRequest(project, options)
  const docker = await context.docker()
  const progress = createProgress(context.err)
  if (Object.values(project.services).some((each) => each.build && each['x-serfnode']?.members)) {
    const { warnOfCopiedRecipes } = await import('../../migrations/recipes/copied-recipes.ts')
    await confirmVerdicts(warnOfCopiedRecipes(project, context.cwd), { progress, context })
  }
  const means = options.dryRun
    ? (await import('./dry-run-means.ts')).createDryRunMeans(project, docker, context)
    : createRealMeans(docker, progress, context)
  const deps = { ...means, progress, context }

  const engine = await observeEngine(request, deps)
  await confirmVerdicts(judgeEngine(engine), deps)

  const { observed: cluster, connection } = await observeCluster(engine, deps)
  const agreed = await confirmVerdicts(judgeCluster(cluster), deps)

  const agreedRemovals = agreed.flatMap(({ removes = [] }) => removes)
  const { observed, host } = await observeDeploy({ ...cluster, agreedRemovals }, connection, deps)
  progress.done()
  return { observed: { ...observed, git: await git }, host }
}
