import { hearsOf } from '../../spec/service/alert-receivers.ts'

type Receiver = { name: string; projects: readonly string[]; error?: string | undefined }

/** Why no receiver has an alert that is open. */
export const describeUnsentAlert = (
  alert: { project?: string | undefined },
  receivers: readonly Receiver[],
): string => {
  const own = receivers.filter((each) => !isHeartbeat(each) && hearsOf(each, alert))
  if (own.some(({ error }) => error)) return 'not sent, because its receiver has failed'
  if (own.length > 0) return 'not sent yet: short or planned problems are not reported'
  return hearsOf({ projects: [] }, alert)
    ? 'not sent, because no project has a receiver; add x-serfnode.alerts to a Compose file'
    : `not sent, because the project ${alert.project} has no receiver; add x-serfnode.alerts to its Compose file`
}

/** The API gives the kind only as the start of the name. */
const isHeartbeat = ({ name }: Receiver): boolean => name.startsWith('heartbeat ')
