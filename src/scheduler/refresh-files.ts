// Gives the configs and secrets of deployed services new content, without a new version: `restart`
// keeps the containers, and any container that is created later gets the new content too.
import type { ReplicaFile, ServiceSpec } from '../spec/service/service-spec.ts'

export type FileContent = Pick<ReplicaFile, 'path' | 'content'>

/** The files of a deployed version for which content was given. */
export type RefreshedFiles = {
  version: string
  files: (Omit<ReplicaFile, 'content'> & { is_changed: boolean })[]
}

/** Content for a path that the service does not have is ignored. */
export const refreshFiles = (
  spec: ServiceSpec,
  contents: readonly FileContent[],
): { spec: ServiceSpec; refreshed: RefreshedFiles } => {
  const byPath = new Map(contents.map(({ path, content }) => [path, content]))
  const files = spec.files.map((file) => ({
    ...file,
    content: byPath.get(file.path) ?? file.content,
  }))
  const given = spec.files
    .filter(({ path }) => byPath.has(path))
    .map(({ path, content, uid, gid, mode }) => {
      return { path, uid, gid, mode, is_changed: content !== byPath.get(path) }
    })
  return { spec: { ...spec, files }, refreshed: { version: spec.version, files: given } }
}
