// Risks in sentences, for commands and the dashboard.
import { formatStep, formatSteps, type NextStep } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { Risk } from '../schema/risk.ts'
import { formatList } from './format.ts'
import { RISK_TEXTS, type RiskCode, type RiskText } from './risk-texts.ts'

const CODES = Object.keys(RISK_TEXTS)
const MAX_NAMES = 3
const MAX_SUMMARY_CAUSES = 3

const SEE_ALL = { text: 'for the whole list', command: 'serfnode what-if' }
const NO_RISKS = "no running service would stop because of one host's death"

export type RiskDescription = {
  title: string
  reason: string
  steps: NextStep[]
  isAfterLoss: boolean
}

/** How commands begin. The host that a command went through may be the one that is lost by then. */
export type RiskPrefixes = { prefix?: string; afterLoss?: string }

const listUnique = (risks: readonly Risk[], read: (risk: Risk) => string | readonly string[]) => [
  ...new Set(risks.flatMap(read)),
]

/** A newer node may know more codes. */
const knownCode = ({ code }: Risk): RiskCode =>
  CODES.includes(code) ? (code as RiskCode) : 'other'

const fillCommand = (template: string, { subject, code, sources }: Risk): string =>
  template.replace(/SUBJECT|SERVICE/g, (name) =>
    shellQuote(name === 'SUBJECT' ? (subject ?? code) : (sources[0] ?? '')),
  )

/** Describes risks that have the same code as one. Each list has at most `maxNames` entries. */
export const describeRisks = (risks: readonly Risk[], maxNames = Infinity): RiskDescription => {
  const [reason, text, action]: RiskText = RISK_TEXTS[risks.map(knownCode)[0] ?? 'other']
  const list = (names: readonly string[]): string => formatList(names, maxNames)
  const services = listUnique(risks, (risk) => risk.services)
  const sources = listUnique(risks, (risk) => risk.sources)
  const subjects = listUnique(risks, ({ subject, code }) => subject ?? code)
  const link = services.every((key) => sources.includes(key))
    ? ''
    : ` (in ${list(sources)}; a shared volume or namespace ties them together)`
  // A command takes one service or path, so each risk needs its own. Of too many, one is the example.
  const commands = action ? listUnique(risks, (risk) => fillCommand(action.command, risk)) : []
  const [command, ...others] = commands.length > maxNames ? commands.slice(0, 1) : commands
  return {
    title: `${list(services)} ${services.length > 1 ? 'need' : 'needs'} ${list(listUnique(risks, ({ host }) => host))}`,
    reason: reason.replace('SUBJECT', () => list(subjects)) + link,
    steps: [
      ...(risks[0]?.steps ?? []),
      {
        text: text.replace('SUBJECT', () => shellQuote(subjects[0] ?? '')),
        ...(command && { command }),
      },
      ...others.map((other) => ({ text: 'and', command: other })),
    ],
    isAfterLoss: action?.isAfterLoss ?? false,
  }
}

/** One group for each kind of cause, in the order in which to deal with them. */
export const groupRisks = (risks: readonly Risk[]): Risk[][] =>
  CODES.map((code) => risks.filter((risk) => knownCode(risk) === code)).filter(
    (group) => group.length > 0,
  )

export const toRiskHeadline = (risks: readonly Risk[]): string => {
  const { length } = listUnique(risks, ({ services }) => services)
  if (length === 0) return NO_RISKS
  return `one host's death would stop ${length} ${length === 1 ? 'service' : 'services'}`
}

const toLines = (
  { title, reason, steps, isAfterLoss }: RiskDescription,
  { prefix, afterLoss }: RiskPrefixes,
): string[] => [
  `  ${title}: ${reason}`,
  `    ${formatSteps(steps, isAfterLoss ? afterLoss : prefix)}`,
]

/** Every risk. An advice that the next one repeats is printed once. */
export const formatAllRisks = (risks: readonly Risk[], prefixes: RiskPrefixes = {}): string[] => [
  toRiskHeadline(risks),
  ...groupRisks(risks)
    .flat()
    .map((risk) => toLines(describeRisks([risk]), prefixes))
    .flatMap((lines, index, all) => lines.slice(0, lines[1] === all[index + 1]?.[1] ? 1 : 2)),
]

/** At most eight lines, however many services there are. */
export const summarizeRisks = (risks: readonly Risk[], prefixes: RiskPrefixes = {}): string[] => {
  const shown = groupRisks(risks).slice(0, MAX_SUMMARY_CAUSES)
  const isComplete =
    shown.length === risks.length && risks.every(({ services }) => services.length <= MAX_NAMES)
  return [
    toRiskHeadline(risks),
    ...shown.flatMap((group) => toLines(describeRisks(group, MAX_NAMES), prefixes)),
    ...(isComplete ? [] : [`  ${formatStep(SEE_ALL, prefixes.prefix)}`]),
  ]
}
