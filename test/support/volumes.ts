import { docker } from './docker.ts'

/** The volumes that these containers have, named or not. */
export const mountedVolumes = async (containers: readonly string[]): Promise<string[]> => {
  const format = '{{range .Mounts}}{{println .Name}}{{end}}'
  const names = await docker('inspect', '--format', format, ...containers)
  return [...new Set(names.split('\n').filter(Boolean))]
}

/** Those of the volumes that are still there. */
export const remainingVolumes = async (volumes: readonly string[]): Promise<string[]> => {
  const left = (await docker('volume', 'ls', '-q')).split('\n')
  return volumes.filter((name) => left.includes(name))
}
