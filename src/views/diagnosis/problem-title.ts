import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { bySeverity, type Fault, joinWords } from './problem.ts'

const MAX_NAMED = 3

/** `h1 is lost, so shop/db is down`. A number in it counts services, and each of them once. */
export const toProblemTitle = (summary: string, symptoms: readonly Fault[]): string => {
  const effects = worstOfEachService(symptoms)
  const down = effects.filter(({ kind }) => kind === 'service-down').map(serviceOf)
  const others = effects.filter(({ kind }) => kind !== 'service-down')
  const clause = joinWords([
    ...describeDown(down),
    ...(others.length > MAX_NAMED
      ? [`${others.length} ${down.length > 0 ? 'others' : 'services'} have problems`]
      : others.map((fault) => fault.summary)),
  ])
  return clause ? `${summary}, so ${clause}` : summary
}

const serviceOf = ({ project, service }: Fault): string => `${project}/${service}`

/** Leaves out hosts, since the summary of a partition already names them. */
const worstOfEachService = (symptoms: readonly Fault[]): Fault[] =>
  symptoms
    .filter(({ service }) => service !== undefined)
    .sort(bySeverity)
    .filter((fault, _, all) => all.find((other) => serviceOf(other) === serviceOf(fault)) === fault)

const describeDown = (names: readonly string[]): string[] => {
  if (names.length <= 1) return names.map((name) => `${name} is down`)
  return [`${names.length > MAX_NAMED ? `${names.length} services` : joinWords(names)} are down`]
}

/** Alerts say `lost`, which users' filters rely on. The state in `ps` and `host ls` is another word. */
export const withHostState = (summary: string): string =>
  summary.replace(/^(\S+ is) lost\b/, `$1 ${UNREACHABLE}`)
