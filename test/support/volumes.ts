import { docker } from './docker.ts'

/** The named and anonymous volumes of these containers. */
export const mountedVolumes = async (containers: readonly string[]): Promise<string[]> => {
  const format = '{{range .Mounts}}{{println .Name}}{{end}}'
  const names = await docker('inspect', '--format', format, ...containers)
  return [...new Set(names.split('\n').filter(Boolean))]
}

/** Those of the volumes that still exist. */
export const remainingVolumes = async (volumes: readonly string[]): Promise<string[]> => {
  const existing = (await docker('volume', 'ls', '-q')).split('\n')
  return volumes.filter((name) => existing.includes(name))
}
