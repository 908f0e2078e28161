import { listEmptyReceivers } from '../../../spec/compose/policies.ts'
import type { UpRequest } from '../observe/request.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

export const warnOfEmptyValues = ({ project, settings }: UpRequest): UpVerdict[] =>
  [
    ...listEmptyReceivers(project).map(
      (key) => `x-serfnode.alerts.${key} is empty, so nothing is sent there`,
    ),
    ...Object.entries(settings.ingress?.acme_dns?.environment ?? {}).flatMap(([name, value]) =>
      value ? [] : `x-serfnode.acme_dns.environment.${name} is empty`,
    ),
    ...(project['x-serfnode']?.backup?.to === ''
      ? ['x-serfnode.backup.to is empty, so no backups are set up']
      : []),
  ].map((text) => warning(`${text}; is its variable set?`))
