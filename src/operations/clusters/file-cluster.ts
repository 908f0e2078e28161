// `x-serfnode.cluster`: a Compose file that names its cluster is refused on any other.

import { existsSync } from 'node:fs'
import { clusterPath } from '../../connect/clusters/config-files.ts'
import { describeError } from '../../lib/errors.ts'
import {
  CLUSTER_NAME_RULE,
  findClusterIdentity,
  isClusterName,
} from '../../spec/compose/cluster-name.ts'
import { loadSources } from '../../spec/compose/load/load-sources.ts'
import {
  childOf,
  locate,
  type SourceLocation,
  toComposeValue,
} from '../../spec/compose/load/source-node.ts'
import { ConfigError, createDiagnostics } from '../../spec/yaml/config-error.ts'
import type { OperationContext } from '../context.ts'
import { type ProjectOptions, toLoadOptions } from '../project/find-project.ts'
import { withProjectFiles } from '../project/project-files.ts'
import { findShellFolder } from '../project/shell-folder.ts'

/** Finds the key in a file that may not parse. */
const CLUSTER_KEY = /^x-serfnode:(.*\n+[ \t#])*.*\bcluster *:/m

type FileCluster = { name: string; at: SourceLocation }

/** Resolves to whether the project names a cluster. Throws ConfigError if the command goes elsewhere. */
export const checkFileCluster = async (
  options: ProjectOptions,
  context: OperationContext,
): Promise<boolean> => {
  // Behind a symlink, the project may be found from either path.
  const folder = await findShellFolder(context)
  const wanted =
    (await readFileCluster(options, { ...context, cwd: folder })) ??
    (folder === context.cwd ? undefined : await readFileCluster(options, context))
  if (!wanted) return false
  const { name, at } = wanted
  const refusal = (text: string) =>
    new ConfigError([{ ...at, message: `x-serfnode.cluster: ${text}` }])
  if (!isClusterName(name)) throw refusal(`expected ${CLUSTER_NAME_RULE}`)
  const mismatch = await findMismatch(name, context)
  if (!mismatch) return true
  const isKnown = existsSync(clusterPath(name, context.env))
  const first = isKnown ? '' : 'connect to it with: serfnode context add USER@HOST, then '
  // No line to paste: `down -v` may have been meant for the target that it had.
  throw refusal(
    `this file is for the cluster ${name}, but ${mismatch}\nif you mean ${name}, ${first}choose it with -c ${name}; for any other target, use a file without this key`,
  )
}

/** Other mistakes in the file, such as a missing variable, do not lift the rule. */
const readFileCluster = async (
  options: ProjectOptions,
  context: OperationContext,
): Promise<FileCluster | undefined> => {
  const diagnostics = createDiagnostics()
  let hasKey = false
  const sources = await withProjectFiles(context, (files) => {
    const readFile = async (path: string): Promise<string | undefined> => {
      const text = await files.readFile(path)
      hasKey ||= CLUSTER_KEY.test(text?.replaceAll('\r', '') ?? '')
      return text
    }
    return loadSources({
      ...files,
      ...toLoadOptions(options),
      readFile,
      diagnostics,
    })
  }).catch((error: unknown) => {
    // Some commands go on without a file that they cannot read.
    if (hasKey) throw error
  })
  const node = childOf(childOf(sources?.root, 'x-serfnode'), 'cluster')
  if (hasKey && !node) diagnostics.throwIfAny()
  const name = node ? String(toComposeValue(node) ?? '') : ''
  if (!sources || name === '') return undefined
  return { name, at: locate(sources.root, ['x-serfnode', 'cluster']) }
}

const findMismatch = async (
  wanted: string,
  context: OperationContext,
): Promise<string | undefined> => {
  try {
    const name = context.engine.cluster?.name ?? (await readEngineCluster(context))
    if (name === undefined) return 'the cluster of this engine has no name'
    return name === wanted ? undefined : `this command goes to ${name}`
  } catch (error) {
    context.signal.throwIfAborted()
    return `this engine does not answer for a cluster: ${describeError(error)}`
  }
}

const readEngineCluster = async (context: OperationContext): Promise<string | undefined> => {
  const { probeHost } = await import('../../connect/clusters/probe-host.ts')
  const { roster } = await probeHost(await context.docker(), context.signal)
  return findClusterIdentity(roster.hosts)?.name
}
