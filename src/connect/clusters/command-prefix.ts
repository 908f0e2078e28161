import { shellQuote } from '../../lib/strings.ts'
import type { ConnectContext } from '../context.ts'

/** How printed advice begins, so that it acts where this command did: `serfnode -c shop`. */
export const commandPrefix = ({ engine }: Pick<ConnectContext, 'engine'>): string => {
  if (engine.host !== undefined) return `serfnode -H ${shellQuote(engine.host)}`
  return engine.context === undefined ? 'serfnode' : `serfnode -c ${shellQuote(engine.context)}`
}
