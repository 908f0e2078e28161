import type { DashboardItem } from '../protocol.ts'
import { Chip, hrefOf, Mark, Section } from './components.tsx'
import { type Items, itemsOf } from './state.ts'

const MOST_TARGETS = 6

const Box = ({ item, items }: { item: DashboardItem; items: Items }) => (
  <div class={`card ${item.level}`}>
    <h3>
      <Mark level={item.level} />
      <a href={hrefOf(item.id)}>{item.name}</a>
    </h3>
    {item.names?.map(({ name, to }) => (
      <div key={name} class="chips">
        <span>
          <code>{name}</code> leads {to.length > 0 ? 'to' : 'to nothing that is ready'}
        </span>
        {itemsOf(items, to.slice(0, MOST_TARGETS)).map((one) => (
          <Chip key={one.id} item={one} label={`${one.name.split('/').at(-1)} on ${one.where}`} />
        ))}
        {to.length > MOST_TARGETS && `and ${to.length - MOST_TARGETS} more`}
      </div>
    ))}
  </div>
)

/** Who needs a service or role, and whom it needs, each with where its names lead. */
export const Relations = ({ item, items }: { item: DashboardItem; items: Items }) => {
  const users = [...items.values()].filter(({ names, needs }) => names && needs?.includes(item.id))
  const [first = [], ...rest] = [users, [item], itemsOf(items, item.needs)].filter(
    ({ length }) => length > 0,
  )
  const boxes = (all: readonly DashboardItem[]) => (
    <div class="boxes">
      {all.map((one) => (
        <Box key={one.id} item={one} items={items} />
      ))}
    </div>
  )
  return (
    <Section title="Relations">
      <div class="relations">
        {boxes(first)}
        {rest.map((all) => (
          <>
            <span class="arrow">needs</span>
            {boxes(all)}
          </>
        ))}
      </div>
    </Section>
  )
}
