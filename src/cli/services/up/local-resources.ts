// Replaces what a service names on this machine with something that a host can use: the path of a
// seccomp profile with its content, and a mounted image with its id.

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { findUnsupportedMount } from '../../../drivers/docker/api/prepare-mounts.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeMount, ComposeService } from '../../../spec/compose/model.ts'
import { toMounts } from '../../../spec/compose/mounts.ts'
import { locateFinding } from '../../../spec/compose/parse/context.ts'
import { ConfigError } from '../../../spec/yaml/config-error.ts'
import { CliError } from '../../cli-error.ts'
import type { Progress } from '../../output/progress.ts'

type EngineDeps = {
  docker: Pick<Docker, 'version' | 'inspectImage' | 'pullImage'>
  progress: Pick<Progress, 'update'>
  context: { signal: AbortSignal }
}

/** Call it once the images of the services exist: a mount may name one of them. */
export const withLocalResources = async (
  project: LoadedProject,
  names: readonly string[],
  deps: EngineDeps,
): Promise<LoadedProject> => {
  const services = { ...project.services }
  for (const name of names) {
    const service = project.services[name] ?? {}
    await checkMounts(project, name, service, deps)
    const volumes = service.volumes?.map((mount) => withImageId(project, mount, deps))
    services[name] = {
      ...service,
      ...(service.security_opt && { security_opt: await readSecurityOptions(project, name) }),
      ...(volumes && { volumes: await Promise.all(volumes) }),
    }
  }
  return { ...project, services }
}

const readSecurityOptions = (
  { services, source }: LoadedProject,
  name: string,
): Promise<string[]> =>
  Promise.all(
    (services[name]?.security_opt ?? []).map(async (option, index) => {
      const [, profile] = /^seccomp[=:](?!unconfined$|builtin$)(.+)$/s.exec(option) ?? []
      if (profile === undefined || profile.startsWith('{')) return option
      const file = resolve(source.directory, profile)
      try {
        return `seccomp=${compactJson(await readFile(file, 'utf8'))}`
      } catch (error) {
        const { code = 'it is not JSON' } = error as NodeJS.ErrnoException
        const message = `cannot read the seccomp profile ${file}: ${code}`
        const path = ['services', name, 'security_opt', `${index}`]
        throw new ConfigError([locateFinding({ path, message }, source.locate)])
      }
    }),
  )

/** Works on the text, because parsing would round the 64-bit values that a profile can have. */
const compactJson = (text: string): string => {
  JSON.parse(text)
  return text.replace(/("(?:\\.|[^"\\])*")|\s+/g, '$1')
}

/** Every host checks this too, but only after the project has been changed. */
const checkMounts = async (
  project: LoadedProject,
  name: string,
  service: ComposeService,
  { docker }: EngineDeps,
): Promise<void> => {
  const { Mounts = [] } = toMounts(project, service)
  if (!Mounts.some(({ Type }) => Type === 'image')) return
  const problem = findUnsupportedMount(Mounts, (await docker.version()).ApiVersion)
  if (problem === undefined) return
  throw new CliError('configuration', `${name}: ${problem}`, {
    hint: 'update Docker, or copy the files into the image with COPY --from',
  })
}

const withImageId = async (
  project: LoadedProject,
  mount: ComposeMount,
  { docker, progress, context: { signal } }: EngineDeps,
): Promise<ComposeMount> => {
  const { type, source = '' } = mount
  if (type !== 'image') return mount
  const builder = project.services[source]
  const ref = builder?.build ? (builder.image ?? `${project.name}-${source}`) : source
  if (!builder?.build && !(await docker.inspectImage(ref))) {
    progress.update(`pulling ${ref}`)
    await docker.pullImage(ref, { signal })
  }
  const image = await docker.inspectImage(ref)
  if (image) return { ...mount, source: image.Id }
  throw new CliError('failed', `mount image ${ref} at ${mount.target}: it is not here`, {
    hint: `build it: serfnode compose build ${source}`,
  })
}
