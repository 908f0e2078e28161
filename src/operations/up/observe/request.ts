// What the user asks of `up`: the Compose file and the flags, checked before Docker is contacted.
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { toAlertSettings } from '../../../spec/compose/policies.ts'
import type { AcmeDns } from '../../../spec/ingress/acme-dns.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { readBackupSettings } from '../../backup/backup-settings.ts'
import { selectServices } from '../../project/select-services.ts'
import { checkFlags, checkProject } from '../checks.ts'
import { narrowProject } from '../guards/check-selection.ts'
import type { UpOptions } from '../options.ts'
import { readHandlers } from '../project-code.ts'
import { type DeclaredRoutes, readDeclaredRoutes } from '../routes/read-routes.ts'

export type UpRequest = {
  project: LoadedProject
  options: UpOptions
  /** The services to deploy. */
  selected: readonly string[]
  /** The project with only those services, and that of `run`. */
  narrowed: LoadedProject
  /** Without the routes, which get their ports from the images. */
  settings: ProjectSettings
  routes: DeclaredRoutes
  /** Undefined if this command leaves the project's backups as they are. */
  backup?: BackupSettings | undefined
}

/** The request, and the cluster as it was before this command. */
export type ClusterRequest = UpRequest & { cluster: PlacementView }

/** Throws ConfigError, or CommandError `usage`. */
export const readRequest = async (
  project: LoadedProject,
  options: UpOptions,
): Promise<UpRequest> => {
  const selected = selectUpServices(project, options)
  const settings = {
    alerts: toAlertSettings(project),
    handlers: await readHandlers(project),
    ingress: { routes: {}, ...readDns(project) },
  }
  const narrowed = narrowProject(project, selected, options.oneOff)
  checkProject(narrowed, project.services)
  checkFlags(project, selected, options)
  const routes = await readDeclaredRoutes(project, selected)
  // Not for `create`, which would suspend the job, nor for what deploys a service on the side.
  const isDeploy =
    options.start !== false && options.rerunsJobs !== false && options.oneOff === undefined
  const backup = isDeploy ? await readBackupSettings(project) : undefined
  return { project, options, selected, narrowed, settings, routes, backup }
}

/** `run` names exactly the dependencies to deploy, which may be none. */
export const selectUpServices = (
  project: LoadedProject,
  { services, deps, oneOff }: UpOptions,
): string[] =>
  oneOff === undefined
    ? selectServices(project, services, { withDependencies: deps !== false })
    : services

const readDns = (project: LoadedProject): { acme_dns?: AcmeDns } => {
  const written = project['x-serfnode']?.acme_dns
  return written ? { acme_dns: { environment: {}, ...written } } : {}
}
