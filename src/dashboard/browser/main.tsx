import { render } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import { usePage } from './address.ts'
import { CommandPrefix } from './command-text.tsx'
import { itemHref, StatusIcon } from './components.tsx'
import { ItemPage } from './item-page.tsx'
import { Outcomes } from './outcomes.tsx'
import { Overview } from './overview.tsx'
import { logIn } from './requests.ts'
import { isLive, useDashboardState } from './state.ts'
import { Summary, summarize } from './summary.tsx'

const App = () => {
  const dashboard = useDashboardState()
  const { cluster, via, mayControl, items, phase } = dashboard
  const hash = usePage()
  const item = useMemo(
    () => hash && [...items.values()].find(({ id }) => itemHref(id) === hash),
    [hash, items],
  )
  const summary = summarize(dashboard)
  const isGrey = !isLive(dashboard)

  useEffect(() => {
    document.title = phase === 'connecting' ? 'Serfnode' : `${summary.text} · Serfnode`
  }, [summary.text])
  useEffect(() => {
    document.querySelector('h1')?.focus({ preventScroll: true })
    if (hash) scrollTo(0, 0)
  }, [hash])

  return (
    <CommandPrefix.Provider value={dashboard.commandPrefix ?? 'serfnode'}>
      <header>
        <a href="#/" class="home">
          {hash ? '← Overview' : 'Serfnode'}
        </a>
        <span role="status" class={item ? '' : 'visually-hidden'}>
          <StatusIcon level={summary.level} />
          {summary.text}
        </span>
        {via && (
          <span class="quiet via">
            cluster {cluster}, as {via} sees it{!mayControl && ' · read only'}
          </span>
        )}
      </header>
      <main>
        <Outcomes outcomes={dashboard.outcomes} />
        {hash && !item && !isGrey && (
          <p class="card">This item is not in the cluster at the moment.</p>
        )}
        {(!item || (isGrey && phase !== 'connecting')) && (
          <Summary summary={summary} dashboard={dashboard} />
        )}
        <div class={isGrey ? 'stale' : ''}>
          {item ? (
            <ItemPage key={item.id} item={item} dashboard={dashboard} />
          ) : (
            items.size > 0 && <Overview dashboard={dashboard} />
          )}
        </div>
      </main>
    </CommandPrefix.Provider>
  )
}

addEventListener('keydown', (event) => {
  if (document.querySelector('dialog')) return
  if (event.key === 'Escape') location.hash = '#/'
  if (event.key !== '/' || event.target instanceof HTMLInputElement) return
  event.preventDefault()
  document.querySelector<HTMLElement>('[type=search]')?.focus()
})
// Pasting a new address over the old one changes only the hash and does not reload the page.
addEventListener('hashchange', logIn)

await logIn()
render(<App />, document.body)
