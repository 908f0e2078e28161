import { type HostClient, withTimeout } from '../../connect/api/host-client.ts'
import { formatStep } from '../../lib/steps.ts'
import { MISSING_VARIABLES } from '../../spec/settings/host-settings.ts'
import { isUnknownTo } from '../legacy/host-settings.ts'
import { type Finding, warning } from './finding.ts'
import { attempt } from './observe-host.ts'

const TIMEOUT_MS = 20_000

/** Recommends what a new cluster has. Other checks report a node that is too old, or does not answer. */
export const checkSettings = async (
  node: HostClient,
  commandPrefix?: string,
): Promise<Finding[]> => {
  const client = withTimeout(node, TIMEOUT_MS)
  const { self, hosts } = await client.hosts()
  const own = hosts.find((host) => host.id === self && !isUnknownTo(host, MISSING_VARIABLES))
  const view = own && (await attempt(client.get('/v1/settings'))).value
  if (!own || !view || view.settings[MISSING_VARIABLES]) return []
  const verdict = warning(
    'without a terminal, up deploys a password that has lost its value as an empty one',
    formatStep(
      { text: 'to make it fail instead', command: `serfnode host set ${MISSING_VARIABLES}=refuse` },
      commandPrefix,
    ),
  )
  return [{ check: 'settings', host: { id: own.id, name: own.name }, ...verdict }]
}
