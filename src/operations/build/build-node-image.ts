import { stat } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { readNodeProject, SERFNODE_YML } from '../../spec/node-file/project.ts'
import { ensureSerfnodeImage, isSerfnodeImage } from '../base-image/base-image.ts'
import { buildImage } from '../base-image/build-image.ts'
import type { OperationContext } from '../context.ts'
import { packBuildContext } from './build-context.ts'
import { explainBuildFailure } from './build-failure.ts'
import { createBuildOutput } from './build-output.ts'
import {
  appendCopy,
  appendExpose,
  findBaseImages,
  findUncopiedFiles,
  generateDockerfile,
} from './dockerfile.ts'
import { findBuildkitFeatures, unsupportedMountWarnings } from './needs-buildkit.ts'
import { planHandlers } from './plan-handlers.ts'
import { HANDLERS_FOLDER } from './project-handlers.ts'
import { projectName } from './project-name.ts'

export type NodeBuildRequest = {
  dir?: string
  tag: string
  from?: string
  pull?: boolean
  cache: boolean
}

/** Builds the image of a node from a project's folder, and resolves to its id. */
export const buildNodeImage = async (
  options: NodeBuildRequest,
  context: OperationContext,
): Promise<string> => {
  const displayPath = options.dir ?? '.'
  const dir = resolve(context.cwd, displayPath)
  await assertFolder(dir, displayPath)
  const plan = await planBuild(dir, options.from)
  for (const warning of plan.warnings) {
    warn(context.err, warning)
  }
  const docker = await context.docker()
  if (findBaseImages(plan.replaced.Dockerfile).some(isSerfnodeImage))
    await ensureSerfnodeImage(docker, context)
  return runBuild(docker, { ...options, dir }, plan, context)
}

const planBuild = async (dir: string, from: string | undefined) => {
  const userDockerfile = await readFileIfExists(join(dir, 'Dockerfile'))
  const hasYaml = (await readFileIfExists(join(dir, SERFNODE_YML)).catch(() => '')) !== undefined
  // A Dockerfile may get its YAML from elsewhere; without a Dockerfile the YAML is required.
  const project = hasYaml || userDockerfile === undefined ? await readNodeProject(dir) : undefined
  if (userDockerfile !== undefined && from !== undefined) {
    throw new CommandError(
      'usage',
      `--from ${from}: not possible, since ${dir} has a Dockerfile; change its FROM line instead`,
    )
  }
  const handlers = await planHandlers(dir, project?.handlers, userDockerfile)
  const files = project ? [SERFNODE_YML, ...project.files.map((file) => relative(dir, file))] : []
  const isInHandlersFolder = (file: string): boolean => file.startsWith(`${HANDLERS_FOLDER}/`)
  const handlerFiles = [...handlers.files, ...Object.keys(handlers.bundles)].filter(
    (file) => !isInHandlersFolder(file),
  )
  const requiredFiles = [...new Set([...files, ...handlerFiles])]
  // A node does not start if a file named in its YAML is missing.
  const copyableFiles = requiredFiles.filter(
    (file) => file !== SERFNODE_YML && !file.startsWith('..'),
  )
  const added = userDockerfile === undefined ? [] : findUncopiedFiles(userDockerfile, copyableFiles)
  const dockerfile =
    userDockerfile === undefined
      ? generateDockerfile({
          from: from ?? 'serfnode',
          files: requiredFiles,
          folders: handlers.hasFolder ? [HANDLERS_FOLDER] : [],
        })
      : appendCopy(userDockerfile, added)
  const buildkitFeatures = findBuildkitFeatures(dockerfile)
  return {
    warnings: [
      ...(project?.warnings ?? []),
      ...handlers.warnings,
      ...unsupportedMountWarnings(buildkitFeatures),
    ],
    buildkit: buildkitFeatures.length > 0,
    replaced: { Dockerfile: appendExpose(dockerfile, project?.expose ?? []), ...handlers.bundles },
    always: userDockerfile === undefined ? [...new Set([...files, ...handlers.files])] : added,
  }
}

const assertFolder = async (dir: string, displayPath: string): Promise<void> => {
  const stats = await stat(dir).catch(() => undefined)
  if (stats?.isDirectory()) return
  throw new CommandError(
    'usage',
    `build ${displayPath}: ${stats ? 'this is not a folder' : 'no such folder'}`,
  )
}

const runBuild = async (
  docker: Docker,
  { dir, tag, pull, cache }: NodeBuildRequest & { dir: string },
  { replaced, always, buildkit }: Awaited<ReturnType<typeof planBuild>>,
  { err, signal }: OperationContext,
): Promise<string> => {
  const progress = createBuildOutput(err)
  const dockerfile = replaced.Dockerfile
  const options = {
    tag,
    labels: {
      'io.serfnode.project': projectName(tag),
      'org.opencontainers.image.title': projectName(tag),
    },
    buildkit,
    ...(pull && { pull }),
    ...(!cache && { noCache: true }),
  }
  const context = () => packBuildContext({ dir, always, replaced })
  try {
    return await buildImage(docker, context, options, { onProgress: progress.line, signal })
  } catch (error) {
    throw explainBuildFailure(error, { tag, dockerfile, step: progress.step() })
  } finally {
    progress.done()
  }
}
