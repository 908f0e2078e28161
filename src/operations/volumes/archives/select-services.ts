import { splitServiceKey, toServiceKey } from '../../../lib/replica-key.ts'
import { matchReplicas } from '../../containers/replicas.ts'

/**
 * The service keys that `name` means. Unlike in other commands a project goes before a service, or the backup
 * of the project `gitea` would lack its database. `gitea/` is no volume's name, and always means the project.
 */
export const selectServices = (
  known: readonly string[],
  name: string,
  currentProject?: string,
): string[] => {
  const all = [...new Set(known)]
    .map(splitServiceKey)
    .map(([project, service]) => ({ project, service }))
  const ofProject = all.filter(({ project }) => [project, `${project}/`].includes(name))
  return (ofProject.length > 0 ? ofProject : matchReplicas(all, name, currentProject)).map(
    ({ project, service }) => toServiceKey(project, service),
  )
}
