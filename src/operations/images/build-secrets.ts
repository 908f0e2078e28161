import { readFile } from 'node:fs/promises'
import { CommandError } from '../../lib/command-error.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import type { ComposeFileReference } from '../../spec/compose/model.ts'

/** BuildKit's limit. */
const MAX_SECRET_BYTES = 500 * 1024

const readSecret = async (
  project: LoadedProject,
  name: string,
  { label, warn }: { label: string; warn(text: string): void },
): Promise<Buffer> => {
  const { file, environment } = project.secrets?.[name] ?? {}
  if (environment !== undefined) {
    const value = variablesFor(project, `secrets.${name}`)[environment]
    if (value === undefined)
      warn(`${label}: the variable ${environment} is not set, so the secret is empty`)
    return Buffer.from(value ?? '')
  }
  if (file === undefined) {
    throw new CommandError('configuration', `${label}: a build cannot read this secret`, {
      hint: `give the top-level secrets.${name} a file or an environment`,
    })
  }
  return readFile(file).catch((error: NodeJS.ErrnoException) => {
    throw new CommandError('usage', `${label}: read ${file}: ${error.code}`)
  })
}

/** The content of `build.secrets`, by the id that `RUN --mount=type=secret` uses. */
export const readBuildSecrets = async (
  project: LoadedProject,
  references: readonly ComposeFileReference[],
  { service, warn }: { service: string; warn(text: string): void },
): Promise<Map<string, Buffer>> => {
  const secrets = new Map<string, Buffer>()
  for (const { source, target = source, uid, gid, mode } of references) {
    const label = `${service}: build.secrets.${source}`
    if (uid ?? gid ?? mode)
      warn(`${label}: uid, gid and mode have no effect; set them in RUN --mount=type=secret`)
    const content = await readSecret(project, source, { label, warn })
    if (content.length > MAX_SECRET_BYTES) {
      throw new CommandError('usage', `${label}: it is larger than 500 KiB`, {
        hint: 'put it into an additional context, and use RUN --mount=from=NAME',
      })
    }
    secrets.set(target, content)
  }
  return secrets
}
