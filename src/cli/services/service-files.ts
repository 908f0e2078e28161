import { readFile } from 'node:fs/promises'
import {
  asList,
  asString,
  type ComposeValue,
  getPath,
  isMapping,
} from '../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../spec/compose/project.ts'
import type { ReplicaFile } from '../../spec/service/service-spec.ts'
import { CliError } from '../cli-error.ts'

/** More than any setting, and all services of a project still fit into one call. */
const LIMIT = 1024 * 1024

const READABLE = 0o444

/** The configs and secrets of a service, as its containers get them. */
export const readServiceFiles = async (
  project: ComposeProject,
  service: string,
  env: NodeJS.ProcessEnv,
): Promise<ReplicaFile[]> => {
  const found: ReplicaFile[] = []
  for (const kind of ['configs', 'secrets'] as const) {
    for (const one of asList(getPath(project.services[service], kind))) {
      if (!isMapping(one)) continue
      const source = asString(one['source'])
      const shown = `${kind}.${source}`
      const content = await contentOf(getPath(project, kind), source, { shown, env })
      const target = asString(one['target']) || source
      const folder = kind === 'secrets' ? '/run/secrets/' : '/'
      found.push({
        path: target.startsWith('/') ? target : `${folder}${target}`,
        content: content.toString('base64'),
        uid: Number(asString(one['uid'])) || 0,
        gid: Number(asString(one['gid'])) || 0,
        mode: modeOf(one['mode']),
      })
    }
  }
  return found
}

/** YAML has read `0440` already; a text is in octal. */
const modeOf = (mode: ComposeValue | undefined): number => {
  if (mode === undefined || mode === null) return READABLE
  return typeof mode === 'string' ? Number.parseInt(mode, 8) : Number(mode)
}

const contentOf = async (
  all: ComposeValue | undefined,
  source: string,
  { shown, env }: { shown: string; env: NodeJS.ProcessEnv },
): Promise<Buffer> => {
  const given = isMapping(all) ? all[source] : undefined
  const { file, content, environment } = isMapping(given) ? given : {}
  if (content !== undefined) return Buffer.from(asString(content))
  if (environment !== undefined) {
    const value = env[asString(environment)]
    if (value !== undefined) return Buffer.from(value)
    throw new CliError('usage', `${shown}: the variable ${asString(environment)} is not set`)
  }
  const path = asString(file)
  const found = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    const hint = error.code === 'EISDIR' ? 'mount a folder with volumes' : undefined
    throw new CliError('usage', `${shown}: read ${path}: ${error.code}`, hint ? { hint } : {})
  })
  if (found.length <= LIMIT) return found
  throw new CliError('usage', `${shown}: ${path} is larger than 1 MiB`, {
    hint: 'mount it with volumes',
  })
}
