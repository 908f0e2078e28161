import { InvalidArgumentError } from 'commander'
import { warn } from '../../../lib/terminal/screen.ts'
import type { BuildFlags } from '../../../operations/images/build-flags.ts'
import { buildServices } from '../../../operations/images/build-services.ts'
import { pushServiceImages } from '../../../operations/images/push-images.ts'
import { withImageReports } from '../../../operations/images/report-images.ts'
import { requireProject } from '../../../operations/project/find-project.ts'
import { selectServices } from '../../../operations/project/select-services.ts'
import { mayBuildNeedCommand } from '../../../operations/project/skipped-env-command.ts'
import { parseBytes } from '../../../spec/compose/units.ts'
import { argument, listOption, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'

type ComposeBuildOptions = Omit<BuildFlags, 'noCache' | 'allPlatforms'> & {
  services: string[]
  cache: boolean
  push?: boolean
  withDependencies?: boolean
}

const parseMemory = (text: string): number => {
  const bytes = parseBytes(text)
  if (bytes !== undefined && bytes > 0) return bytes
  throw new InvalidArgumentError('Expected a size such as 512m.')
}

/** Compose still accepts these, and ignores them too. */
const OBSOLETE_FLAGS = ['--compress', '--force-rm', '--no-rm', '--parallel']

export const composeBuild = defineComposeCommand<ComposeBuildOptions>({
  summary: 'build the images of services',
  description:
    'Builds on the host that takes the command, also if you run it from a laptop. The next `up` starts the new images, and copies them to the hosts that need them.',
  arguments: [argument('[services...]', 'only these services')],
  options: [
    listOption('--build-arg <variable>', 'set NAME=VALUE, or pass on NAME (may be repeated)'),
    option('-m, --memory <size>', 'limit the memory of a build without BuildKit').argParser(
      parseMemory,
    ),
    option('--no-cache', 'build without the cache'),
    option('--provenance <options>', 'add a provenance attestation: true, or such as mode=max'),
    option('--pull', 'pull newer base images if there are any'),
    option('--push', 'push the images that have a name in the file'),
    option('-q, --quiet', 'print only warnings and errors'),
    option('--sbom <options>', 'add an SBOM attestation: true, or such as generator=IMAGE'),
    listOption('--ssh <agent>', 'give builds an ssh agent: default, or ID=PATH of a socket or key'),
    option('--with-dependencies', 'also build the services that these depend on'),
    ...OBSOLETE_FLAGS.map((flag) => option(flag, 'has no effect').hideHelp()),
  ],
  unsupported: {
    '--builder <name>':
      "the engine's own builder is used; for another use: docker buildx bake --load --builder NAME",
    '--check': 'use: docker buildx bake --check',
    '--print': 'use: docker buildx bake --print',
  },
  examples: [
    ['serfnode compose build', 'every service that has a build'],
    ['serfnode compose build --no-cache --pull web', 'web, from the newest base image'],
  ],
  run: async ({ services, withDependencies = false, push, ...options }, context) => {
    const load = (runsEnvCommand: boolean) =>
      requireProject(options, context, 'compose build', {
        services,
        skipsEnvFiles: true,
        runsEnvCommand,
      })
    const plain = await load(false)
    const names = selectServices(plain, services, { withDependencies })
    const project = mayBuildNeedCommand(plain, names, context) ? await load(true) : plain
    const deps = { docker: await context.docker(), context }
    const flags = { ...options, noCache: !options.cache, allPlatforms: true }
    const built = await withImageReports(deps.docker, { isForDeploy: false, context }, (docker) =>
      buildServices(project, names, flags, { docker, context }),
    )
    if (built.length === 0) warn(context.err, 'no service has a build')
    if (push) await pushServiceImages(project, built, options, deps)
    return 0
  },
})
