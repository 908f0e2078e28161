import { stat } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { ensureSerfnodeImage, isSerfnodeImage } from '../../../operations/base-image/base-image.ts'
import { buildImage } from '../../../operations/base-image/build-image.ts'
import { packBuildContext } from '../../../operations/build/build-context.ts'
import { explainBuildFailure } from '../../../operations/build/build-failure.ts'
import { createBuildOutput } from '../../../operations/build/build-output.ts'
import {
  appendCopy,
  appendExpose,
  findBaseImages,
  findUncopiedFiles,
  generateDockerfile,
} from '../../../operations/build/dockerfile.ts'
import {
  findBuildkitFeatures,
  unsupportedMountWarnings,
} from '../../../operations/build/needs-buildkit.ts'
import { planHandlers } from '../../../operations/build/plan-handlers.ts'
import { HANDLERS_FOLDER } from '../../../operations/build/project-handlers.ts'
import { projectName } from '../../../operations/build/project-name.ts'
import { readNodeProject, SERFNODE_YML } from '../../../spec/node-file/project.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'

type BuildCommandOptions = {
  dir?: string
  tag: string
  from?: string
  pull?: boolean
  cache: boolean
  json?: boolean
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
  { dir, tag, pull, cache }: BuildCommandOptions & { dir: string },
  { replaced, always, buildkit }: Awaited<ReturnType<typeof planBuild>>,
  { err, signal }: CommandContext,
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

export const build = defineCommand<BuildCommandOptions>({
  summary: 'build a node image from a project',
  description: `Checks ${SERFNODE_YML}, then builds the image with DIR/Dockerfile. Without a Dockerfile, it uses the image serfnode and adds the YAML and handlers/. Files that the YAML names are added if the Dockerfile does not copy them, and the ports in the YAML are exposed. Handler modules are type-checked and bundled if esbuild and TypeScript are installed. A Dockerfile that needs BuildKit is built with the BuildKit of the Docker engine.`,
  arguments: [argument('[dir]', 'the project; default: the current folder')],
  options: [
    option('-t, --tag <name>', "the image's name").makeOptionMandatory(),
    option('--from <image>', 'the base image; default: serfnode'),
    option('--pull', 'pull a newer base image if there is one'),
    option('--no-cache', 'build without the cache'),
    jsonOption(),
  ],
  examples: [
    ['serfnode build -t my_web', 'build my_web from the current folder'],
    [
      'serfnode build web -t my_web --from registry.example/serfnode:1',
      'with a base image of your own',
    ],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    const displayPath = options.dir ?? '.'
    const dir = resolve(context.cwd, displayPath)
    await assertFolder(dir, displayPath)
    const plan = await planBuild(dir, options.from)
    const { err, out } = context
    for (const warning of plan.warnings) {
      warn(err, printable(warning))
    }
    const docker = await context.docker()
    if (findBaseImages(plan.replaced.Dockerfile).some(isSerfnodeImage))
      await ensureSerfnodeImage(docker, context)
    const id = await runBuild(docker, { ...options, dir }, plan, context)
    const { tag } = options
    out.line(options.json ? JSON.stringify({ image: tag, id }) : tag)
    return 0
  },
})
