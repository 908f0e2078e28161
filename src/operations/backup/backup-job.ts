// The scheduled job that `up` adds to a project with `x-serfnode.backup`.

import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { stableHash } from '../../lib/hash.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeService } from '../../spec/compose/model.ts'
import { type ServiceImageInfo, toServiceSpec } from '../../spec/compose/service-spec.ts'
import {
  BACKUP_SERVICE,
  type BackupSettings,
  parseBackupSettings,
} from '../../spec/service/backup.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../spec/versions/capabilities.ts'
import type { OperationContext } from '../context.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { NO_CLUSTER } from '../images/cluster-images.ts'
import { PENDING_IMAGE_ID } from '../images/image-recorder.ts'
import { withImageReports } from '../images/report-images.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run-node/host-path.ts'
import { ensureBackupImage, nameBackupImage } from './backup-image.ts'
import { inspectWorkerHost, SECRETS_FOLDER, WORKER_COMMAND } from './worker-container.ts'

const SETTINGS_FILE = '/etc/serfnode-backup.json'
/** The worker ends itself at its timeout, and can then say what restic was waiting for. */
const TIMEOUT_MARGIN_MS = 300_000

type JobInputs = { name: string; image: ServiceImageInfo; socket: string }

/** Without `building`, as in a dry run, it builds nothing. */
export const makeBackupJob = async (
  project: LoadedProject,
  settings: BackupSettings,
  { host, cluster }: ClusterConnection,
  building: { progress: Progress; context: OperationContext } | undefined,
): Promise<ServiceSpec> => {
  const { Arch: arch } = await host.docker.version()
  const pending = { id: PENDING_IMAGE_ID, mark: '', arch, volumes: [], ports: [] }
  if (cluster === NO_CLUSTER)
    return toBackupSpec(project, settings, {
      name: BACKUP_SERVICE,
      image: pending,
      socket: DEFAULT_DOCKER_SOCKET,
    })
  const request = { ...settings, ...(await inspectWorkerHost(host)) }
  const name = await nameBackupImage(request)
  const found = !building
    ? await host.docker.inspectImage(name)
    : await withImageReports(
        host.docker,
        { isForDeploy: true, context: building.context },
        async (docker) =>
          (
            await ensureBackupImage(
              { ...request, docker },
              building.progress,
              building.context.signal,
            )
          ).image,
      )
  const image = found ? { ...pending, id: found.Id, mark: imageFingerprint(found) } : pending
  return toBackupSpec(project, settings, { name, image, socket: request.socket })
}

export const toBackupSpec = (
  project: Pick<LoadedProject, 'name' | 'x-serfnode'>,
  settings: BackupSettings,
  { name, image, socket }: JobInputs,
): ServiceSpec => {
  const { cron = '30 3 * * *', timezone } = project['x-serfnode']?.backup ?? {}
  const service: ComposeService = {
    image: name,
    entrypoint: [...WORKER_COMMAND, SETTINGS_FILE],
    network_mode: 'bridge',
    volumes: [{ type: 'bind', source: socket, target: DEFAULT_DOCKER_SOCKET }],
    tmpfs: ['/serfnode', SECRETS_FOLDER],
    cap_drop: ['ALL'],
    security_opt: ['no-new-privileges', 'label=disable'],
    // Half of a service's share, so that compressing a backup does not slow the site down.
    cpu_shares: 512,
    'x-serfnode': {
      schedule: {
        cron,
        ...(timezone && { timezone }),
        timeout: `${settings.timeout + TIMEOUT_MARGIN_MS}ms`,
      },
    },
  }
  const content = Buffer.from(JSON.stringify(settings)).toString('base64')
  const files = [{ path: SETTINGS_FILE, content, uid: 0, gid: 0, mode: 0o400 }]
  const spec = toServiceSpec(
    { name: project.name, services: { [BACKUP_SERVICE]: service } },
    BACKUP_SERVICE,
    { image, files },
  )
  return withCapabilityConstraints({
    ...spec,
    // Each host has that socket and that network, so neither ties the job to one.
    placement: { ...DEFAULT_PLACEMENT, arch: image.arch },
    ...(spec.schedule && {
      schedule: { ...spec.schedule, backup: stableHash(settings.repository) },
    }),
  })
}

/** The settings with which the job was deployed. */
export const readJobSettings = ({ files }: ServiceSpec): BackupSettings => {
  const { content = '' } = files.find(({ path }) => path === SETTINGS_FILE) ?? {}
  return parseBackupSettings(JSON.parse(Buffer.from(content, 'base64').toString() || 'null'))
}
