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

/** Enough for any config file, and small enough that a whole project fits into one request. */
const MAX_FILE_BYTES = 1024 * 1024

const DEFAULT_MODE = 0o444

/** Reads the configs and secrets of a service, as the files that its containers get. */
export const readServiceFiles = async (
  project: ComposeProject,
  service: string,
  env: NodeJS.ProcessEnv,
): Promise<ReplicaFile[]> => {
  const files: ReplicaFile[] = []
  for (const kind of ['configs', 'secrets'] as const) {
    for (const entry of asList(getPath(project.services[service], kind))) {
      if (!isMapping(entry)) continue
      const source = asString(entry['source'])
      const label = `${kind}.${source}`
      const content = await readContent(getPath(project, kind), source, { label, env })
      const target = asString(entry['target']) || source
      const folder = kind === 'secrets' ? '/run/secrets/' : '/'
      files.push({
        path: target.startsWith('/') ? target : `${folder}${target}`,
        content: content.toString('base64'),
        uid: Number(asString(entry['uid'])) || 0,
        gid: Number(asString(entry['gid'])) || 0,
        mode: parseMode(entry['mode']),
      })
    }
  }
  return files
}

/** YAML has already parsed an unquoted `0440`; a string is octal. */
const parseMode = (mode: ComposeValue | undefined): number => {
  if (mode === undefined || mode === null) return DEFAULT_MODE
  return typeof mode === 'string' ? Number.parseInt(mode, 8) : Number(mode)
}

const readContent = async (
  definitions: ComposeValue | undefined,
  source: string,
  { label, env }: { label: string; env: NodeJS.ProcessEnv },
): Promise<Buffer> => {
  const definition = isMapping(definitions) ? definitions[source] : undefined
  const { file, content, environment } = isMapping(definition) ? definition : {}
  if (content !== undefined) return Buffer.from(asString(content))
  if (environment !== undefined) {
    const value = env[asString(environment)]
    if (value !== undefined) return Buffer.from(value)
    throw new CliError('usage', `${label}: the variable ${asString(environment)} is not set`)
  }
  const path = asString(file)
  const bytes = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    const hint = error.code === 'EISDIR' ? 'mount a folder with volumes' : undefined
    throw new CliError('usage', `${label}: read ${path}: ${error.code}`, hint ? { hint } : {})
  })
  if (bytes.length <= MAX_FILE_BYTES) return bytes
  throw new CliError('usage', `${label}: ${path} is larger than 1 MiB`, {
    hint: 'mount it with volumes',
  })
}
