import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { shellQuote } from '../../lib/strings.ts'
import { formatPublish, type PortPublication } from './publish.ts'

/**
 * A node container in terms of `docker run`. `deploy` hashes this object: renaming a field
 * redeploys every node.
 */
export type NodeRunSpec = {
  image: string
  name?: string
  env: string[]
  /** In the syntax of `-v`. */
  volumes: string[]
  publish: PortPublication[]
  /** The node publishes the cluster's ports through its relay, and not by `-p`. */
  isRelayed?: boolean
  /** `NAME=VALUE` or `NAME`. */
  labels: string[]
  network?: string
  restart: string
  privileged?: boolean
  securityOpt?: string[]
  /** A file to mount over the image's serfnode.yml. */
  yaml?: string
  /** Files to copy into the container before it starts. Their paths have no leading slash. */
  files?: FileToWrite[]
}

/** Formats the equivalent `docker run` command, quoted for a shell and with secrets masked. */
export const formatDockerRun = (node: NodeRunSpec): string => {
  const pairs: [string, string][] = [
    ...(node.name === undefined ? [] : [['--name', node.name] as [string, string]]),
    ['--restart', node.restart],
    ...(node.network === undefined ? [] : [['--network', node.network] as [string, string]]),
    ...(node.securityOpt ?? []).map((option): [string, string] => ['--security-opt', option]),
    ...node.labels.map((label): [string, string] => ['--label', label]),
    ...node.volumes.map((volume): [string, string] => ['-v', volume]),
    ...(node.yaml === undefined
      ? []
      : [['-v', `${node.yaml}:/serfnode.yml:ro`] as [string, string]]),
    ...node.publish.map((publication): [string, string] => ['-p', formatPublish(publication)]),
    ...node.env.map((entry): [string, string] => ['-e', maskEnv(entry)]),
  ]
  const words = pairs.filter(([flag, value]) => flag !== '--restart' || value !== 'no').flat()
  const privileged = node.privileged ? ['--privileged'] : []
  return ['docker', 'run', '-d', ...privileged, ...words, node.image].map(shellQuote).join(' ')
}

const SECRET_NAME = /PASSW|SECRET|TOKEN|KEY|CREDENTIAL|AUTH/i
const TOKEN = /SN1-[^\s"',;]*/gi
/** `scheme://user:PASSWORD@host` */
const URL_PASSWORD = /(:\/\/[^/\s:@]*:)[^@\s/]+@/g

/**
 * Masks a `NAME=value` entry for display: the whole value if the name suggests a secret, and
 * otherwise any token or URL password in it.
 */
export const maskEnv = (entry: string): string => {
  const equals = entry.indexOf('=')
  if (equals < 0) return entry
  const [name, value] = [entry.slice(0, equals), entry.slice(equals + 1)]
  // The path of a secret is not itself secret.
  if (SECRET_NAME.test(name) && !name.endsWith('_FILE') && value !== '') return `${name}=********`
  return `${name}=${value.replace(TOKEN, 'SN1-********').replace(URL_PASSWORD, '$1********@')}`
}
