import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { PortPublication } from './publish.ts'
import { formatPublish } from './publish.ts'

/** The node to start, in the words of `docker run`. */
export type NodeRunSpec = {
  image: string
  name?: string
  env: string[]
  /** `-v` as Docker takes it. */
  volumes: string[]
  publish: PortPublication[]
  /** `NAME=VALUE` or `NAME`. */
  labels: string[]
  network?: string
  restart: string
  privileged?: boolean
  /** A YAML file to mount over the image's. */
  yaml?: string
  /** Written into the container before it starts, by their path without the first slash. */
  files?: FileToWrite[]
}

const quoted = (word: string): string =>
  /^[\w@%+=:,./[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** The `docker run` line that starts `node`, fit for a shell; secrets are masked. */
export const formatDockerRun = (node: NodeRunSpec): string => {
  const pairs: [string, string][] = [
    ...(node.name === undefined ? [] : [['--name', node.name] as [string, string]]),
    ['--restart', node.restart],
    ...(node.network === undefined ? [] : [['--network', node.network] as [string, string]]),
    ...node.labels.map((label): [string, string] => ['--label', label]),
    ...node.volumes.map((volume): [string, string] => ['-v', volume]),
    ...(node.yaml === undefined
      ? []
      : [['-v', `${node.yaml}:/serfnode.yml:ro`] as [string, string]]),
    ...node.publish.map((one): [string, string] => ['-p', formatPublish(one)]),
    ...node.env.map((entry): [string, string] => ['-e', maskEnv(entry)]),
  ]
  const words = pairs.filter(([flag, value]) => flag !== '--restart' || value !== 'no').flat()
  const privileged = node.privileged ? ['--privileged'] : []
  return ['docker', 'run', '-d', ...privileged, ...words, node.image].map(quoted).join(' ')
}

const SECRET_NAME = /PASSW|SECRET|TOKEN|KEY|CREDENTIAL|AUTH/i
const TOKEN = /SN1-[^\s"',;]*/gi
/** `scheme://user:PASSWORD@host` */
const URL_PASSWORD = /(:\/\/[^/\s:@]*:)[^@\s/]+@/g

/**
 * An environment entry as it may be shown: the value masked when the name says that it is a
 * secret, tokens and passwords in URLs masked in any value.
 */
export const maskEnv = (entry: string): string => {
  const at = entry.indexOf('=')
  if (at < 0) return entry
  const [name, value] = [entry.slice(0, at), entry.slice(at + 1)]
  // A path to a secret is none.
  if (SECRET_NAME.test(name) && !name.endsWith('_FILE') && value !== '') return `${name}=********`
  return `${name}=${value.replace(TOKEN, 'SN1-********').replace(URL_PASSWORD, '$1********@')}`
}
