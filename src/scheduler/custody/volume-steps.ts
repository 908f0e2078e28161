// The steps of advice that several rules about volumes give. One that gives up data says so.

import type { NextStep } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { DataVolume } from './records.ts'

export const SEE_PS: NextStep = { text: 'see', command: 'serfnode ps' }

export const toUpStep = (text: string): NextStep => ({ text, command: 'serfnode up' })

export const toPromoteStep = (text: string, service = 'SERVICE'): NextStep => ({
  text,
  command: `serfnode promote ${shellQuote(service)}`,
  warning: 'loses any later writes',
})

export const toHostRemovalStep = (text: string, host: string): NextStep => ({
  text,
  command: `serfnode host rm ${shellQuote(host)}`,
  warning: 'loses data that has no copy',
})

/** For a start without word of the host that may have taken over. */
export const toAcceptStep = (text: string, volumes: readonly DataVolume[]): NextStep => ({
  text,
  command: `serfnode volume accept ${(volumes.find(({ anonymous }) => !anonymous) ?? volumes[0])?.name}`,
  warning: 'otherwise what is written here from now on is set aside later',
})
