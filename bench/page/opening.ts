import type { Summary } from '../kit/summary.ts'
import { showValue } from '../kit/value.ts'
import type { Results } from './results.ts'
import { SUBJECTS } from './subjects.ts'

const isMissed = ({ target }: Summary): boolean => target?.result === 'MISSED'

const missed = (results: Results['results']): string => {
  const aimed = results.flatMap(({ figures }) => figures).filter(({ target }) => target)
  const count = aimed.filter(isMissed).length
  if (count === 0) return `**Missed targets**: none of ${aimed.length}.`
  const tables = SUBJECTS.flatMap(({ title, scenarios }) => {
    const own = results.filter(({ scenario }) => scenarios.includes(scenario))
    const { length } = own.flatMap(({ figures }) => figures).filter(isMissed)
    const anchor = title
      .toLowerCase()
      .replace(/[^\w ]/g, '')
      .replaceAll(' ', '-')
    return length === 0 ? [] : `[${title}](#${anchor}) (${length})`
  })
  return `**Missed targets**, ${count} of ${aimed.length}, are marked MISSED in these tables: ${tables.join('; ')}.`
}

/** Ten lines that answer what people ask first. */
export const renderOpening = ({ results }: Results): string => {
  const figures = results.flatMap((result) => result.figures)
  const of = (name: string): { own: string; plain: string } => {
    const figure = figures.find((each) => each.name === name)
    if (!figure) throw new Error(`the opening of the figures needs "${name}"`)
    const show = (value: number | undefined) => showValue(value, figure.unit, figure.decimals)
    return { own: show(figure.median), plain: show(figure.plain?.median) }
  }
  const [rss, pss] = [of('memory of an idle node (RSS)'), of('memory of an idle node (PSS)')]
  const cpu = of('CPU of an idle node')
  const size = of('size of the image above its Debian base')
  const compressed = of('compressed size of the image above its Debian base')
  const power = of('one of 3 hosts loses power: its name is gone')
  const child = of('a child runs again after a crash')
  const joins = of("a new node's name is in every hosts file")
  const stops = of("a stopped node's name is gone")
  const start = of('start of a node with one child')
  const healed = of('a host is cut off, nothing comes in: healed')
  return [
    `**Memory**: an idle node uses ${rss.own}, a bare Serf agent ${rss.plain}. With shared memory divided among its users it is ${pss.own} and ${pss.plain}.`,
    `**CPU**: an idle node takes ${cpu.own} of one core, a bare Serf agent ${cpu.plain}.`,
    `**Disk**: the image adds ${size.own} to its Debian base, ${compressed.own} compressed. All nodes on a host share it.`,
    `**A host dies**: when one of three hosts loses power, its name is gone from the others after ${power.own}. Bare Serf reports the failure after ${power.plain}.`,
    `**A child dies**: it runs again after ${child.own}. A container with \`--restart always\` takes ${child.plain}.`,
    `**A node joins**: every node has its name after ${joins.own}. Bare Serf lists it after ${joins.plain}.`,
    `**A node is stopped**: its name is gone after ${stops.own}. Bare Serf lists it as left after ${stops.plain}.`,
    `**Compared with** plain Docker, and with bare Serf, which is Serf without Serfnode: a node with a child starts in ${start.own}, a plain container in ${start.plain}. After a cut in the network all nodes are together again in ${healed.own}, bare Serf agents in ${healed.plain}.`,
    missed(results),
    'All other numbers in these lines are medians. [How it was measured](figures-method.md) has the machine, the runs and the commands.',
  ]
    .map((line) => `- ${line}`)
    .join('\n')
}
