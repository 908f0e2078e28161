import type { DashboardItem } from '../protocol.ts'
import { Chip, itemHref, Section, StatusIcon } from './components.tsx'
import { getItems, type ItemMap } from './state.ts'

const MAX_BACKENDS = 6

const Box = ({ item, items }: { item: DashboardItem; items: ItemMap }) => (
  <div class={`card ${item.level}`}>
    <h3>
      <StatusIcon level={item.level} />
      <a href={itemHref(item.id)}>{item.name}</a>
    </h3>
    {item.names?.map(({ name, to }) => (
      <div key={name} class="chips">
        <span>
          <code>{name}</code> resolves {to.length > 0 ? 'to' : 'to nothing that is ready'}
        </span>
        {getItems(items, to.slice(0, MAX_BACKENDS)).map((backend) => (
          <Chip
            key={backend.id}
            item={backend}
            label={`${backend.name.split('/').at(-1)} on ${backend.where}`}
          />
        ))}
        {to.length > MAX_BACKENDS && `and ${to.length - MAX_BACKENDS} more`}
      </div>
    ))}
  </div>
)

/** A service or role between its dependents and its dependencies, each with the backends of its names. */
export const Relations = ({ item, items }: { item: DashboardItem; items: ItemMap }) => {
  const dependents = [...items.values()].filter(
    ({ names, needs }) => names && needs?.includes(item.id),
  )
  const [first = [], ...rest] = [dependents, [item], getItems(items, item.needs)].filter(
    ({ length }) => length > 0,
  )
  const renderColumn = (column: readonly DashboardItem[]) => (
    <div class="boxes">
      {column.map((entry) => (
        <Box key={entry.id} item={entry} items={items} />
      ))}
    </div>
  )
  return (
    <Section title="Relations">
      <div class="relations">
        {renderColumn(first)}
        {rest.map((column) => (
          <>
            <span class="arrow">needs</span>
            {renderColumn(column)}
          </>
        ))}
      </div>
    </Section>
  )
}
