import { stat } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import type { Docker } from '../../../drivers/docker/client.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import { readNodeProject, SERFNODE_YML } from '../../../spec/node-file/project.ts'
import { packBuildContext } from '../../build/build-context.ts'
import { explainBuildFailure } from '../../build/build-failure.ts'
import { createBuildOutput } from '../../build/build-output.ts'
import {
  appendCopy,
  appendExpose,
  findBaseImages,
  findUncopiedFiles,
  generateDockerfile,
} from '../../build/dockerfile.ts'
import { findBuildkitFeatures, unsupportedMountWarnings } from '../../build/needs-buildkit.ts'
import { planHandlers } from '../../build/plan-handlers.ts'
import { HANDLERS_FOLDER } from '../../build/project-handlers.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'
import { ensureSerfnodeImage, isSerfnodeImage } from '../../image/base-image.ts'
import { buildImage } from '../../image/build-image.ts'
import { printable } from '../../output/printable.ts'
import { warn } from '../../output/screen.ts'
import { projectName } from '../../project-name.ts'

type Options = {
  dir?: string
  tag: string
  from?: string
  pull?: boolean
  cache: boolean
  json?: boolean
}

const plan = async (dir: string, from: string | undefined) => {
  const written = await readFileIfExists(join(dir, 'Dockerfile'))
  const hasYaml = (await readFileIfExists(join(dir, SERFNODE_YML)).catch(() => '')) !== undefined
  // A Dockerfile may get its YAML from elsewhere; without a Dockerfile there must be a project here.
  const project = hasYaml || written === undefined ? await readNodeProject(dir) : undefined
  if (written !== undefined && from !== undefined) {
    throw new CliError(
      'usage',
      `--from ${from}: not possible, since ${dir} has a Dockerfile; change its FROM line instead`,
    )
  }
  const code = await planHandlers(dir, project?.handlers, written)
  const files = project ? [SERFNODE_YML, ...project.files.map((file) => relative(dir, file))] : []
  const inFolder = (file: string): boolean => file.startsWith(`${HANDLERS_FOLDER}/`)
  const others = [...code.files, ...Object.keys(code.bundles)].filter((file) => !inFolder(file))
  const named = [...new Set([...files, ...others])]
  // A node does not start when a file that its YAML names is not there.
  const beside = named.filter((file) => file !== SERFNODE_YML && !file.startsWith('..'))
  const added = written === undefined ? [] : findUncopiedFiles(written, beside)
  const text =
    written === undefined
      ? generateDockerfile({
          from: from ?? 'serfnode',
          files: named,
          folders: code.hasFolder ? [HANDLERS_FOLDER] : [],
        })
      : appendCopy(written, added)
  const needs = findBuildkitFeatures(text)
  return {
    warnings: [...(project?.warnings ?? []), ...code.warnings, ...unsupportedMountWarnings(needs)],
    buildkit: needs.length > 0,
    replaced: { Dockerfile: appendExpose(text, project?.expose ?? []), ...code.bundles },
    always: written === undefined ? [...new Set([...files, ...code.files])] : added,
  }
}

const assertFolder = async (dir: string, shown: string): Promise<void> => {
  const found = await stat(dir).catch(() => undefined)
  if (found?.isDirectory()) return
  throw new CliError(
    'usage',
    `build ${shown}: ${found ? 'this is not a folder' : 'no such folder'}`,
  )
}

const buildIt = async (
  docker: Docker,
  { dir, tag, pull, cache }: Options & { dir: string },
  { replaced, always, buildkit }: Awaited<ReturnType<typeof plan>>,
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

export const build = defineCommand<Options>({
  summary: 'build an image from a project',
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
  place: 'anywhere',
  run: async (options, context) => {
    const shown = options.dir ?? '.'
    const dir = resolve(context.cwd, shown)
    await assertFolder(dir, shown)
    const planned = await plan(dir, options.from)
    const { err, out } = context
    for (const warning of planned.warnings) {
      warn(err, printable(warning))
    }
    const docker = await context.docker()
    if (findBaseImages(planned.replaced.Dockerfile).some(isSerfnodeImage))
      await ensureSerfnodeImage(docker, context)
    const id = await buildIt(docker, { ...options, dir }, planned, context)
    const { tag } = options
    out.line(options.json ? JSON.stringify({ image: tag, id }) : tag)
    return 0
  },
})
