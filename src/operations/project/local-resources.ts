// Replaces what a service names on this machine with something that a host can use: the path of a
// seccomp profile with its content, and a mounted image with its id.

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { findUnsupportedMount } from '../../drivers/docker/api/prepare-mounts.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeMount } from '../../spec/compose/model.ts'
import { toMounts } from '../../spec/compose/mounts.ts'
import { locateFinding } from '../../spec/compose/parse/context.ts'
import { ConfigError } from '../../spec/yaml/config-error.ts'
import { mountedImageName } from '../images/service-images.ts'

/** Call it once the images of the services exist: a mount may name one of them. */
export const withLocalResources = async (
  project: LoadedProject,
  names: readonly string[],
  docker: Pick<Docker, 'inspectImage'>,
): Promise<LoadedProject> => {
  const services = { ...project.services }
  for (const name of names) {
    const service = project.services[name] ?? {}
    const volumes = service.volumes?.map((mount) => withImageId(project, mount, docker))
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

/** Fails before anything is pulled or changed. Other mounts may go to any host, which checks them. */
export const checkImageMounts = async (
  project: LoadedProject,
  names: readonly string[],
  docker: Pick<Docker, 'version'>,
): Promise<void> => {
  for (const name of names) {
    const { Mounts = [] } = toMounts(project, project.services[name] ?? {})
    if (!Mounts.some(({ Type }) => Type === 'image')) continue
    const problem = findUnsupportedMount(Mounts, (await docker.version()).ApiVersion)
    if (problem === undefined) continue
    throw new CommandError('configuration', `${name}: ${problem}`, {
      hint: 'update Docker, or copy the files into the image with COPY --from',
    })
  }
}

const withImageId = async (
  project: LoadedProject,
  mount: ComposeMount,
  docker: Pick<Docker, 'inspectImage'>,
): Promise<ComposeMount> => {
  if (mount.type !== 'image') return mount
  const ref = mountedImageName(project, mount)
  const image = await docker.inspectImage(ref)
  if (image) return { ...mount, source: image.Id }
  throw new CommandError(
    'failed',
    `mount image ${ref} at ${mount.target}: it is not on this host`,
    {
      hint: 'get it with docker build or docker pull',
    },
  )
}
