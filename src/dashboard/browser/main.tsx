import { render } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import { hrefOf, Mark } from './components.tsx'
import { ItemPage } from './item-page.tsx'
import { Overview } from './overview.tsx'
import { enter, useEvent } from './requests.ts'
import { useCluster } from './state.ts'
import { FirstLook, verdictOf } from './summary.tsx'

const App = () => {
  const shown = useCluster()
  const { cluster, via, mayControl, items, phase, lost } = shown
  const hash = useEvent('hashchange', () => (location.hash.length > 2 ? location.hash : ''))
  const item = useMemo(
    () => hash && [...items.values()].find(({ id }) => hrefOf(id) === hash),
    [hash, items],
  )
  const verdict = verdictOf(shown)
  const isLive = phase === 'live' && !lost

  useEffect(() => {
    document.title = phase === 'asking' ? 'Serfnode' : `${verdict.text} · Serfnode`
  }, [verdict.text])
  useEffect(() => {
    document.querySelector('h1')?.focus({ preventScroll: true })
    if (hash) scrollTo(0, 0)
  }, [hash])

  return (
    <>
      <header>
        <a href="#/" class="home">
          {hash ? '← Overview' : 'Serfnode'}
        </a>
        <span role="status" class={item ? '' : 'unseen'}>
          <Mark level={verdict.level} />
          {verdict.text}
        </span>
        {via && (
          <span class="quiet via">
            cluster {cluster}, as {via} sees it{!mayControl && ' · read only'}
          </span>
        )}
      </header>
      <main>
        {hash && !item && isLive && (
          <p class="card">What this address names is not in the cluster at the moment.</p>
        )}
        {(!item || (!isLive && phase !== 'asking')) && (
          <FirstLook verdict={verdict} shown={shown} />
        )}
        <div class={isLive ? '' : 'stale'}>
          {item ? (
            <ItemPage key={item.id} item={item} shown={shown} />
          ) : (
            items.size > 0 && <Overview shown={shown} />
          )}
        </div>
      </main>
    </>
  )
}

addEventListener('keydown', (event) => {
  if (event.target instanceof HTMLInputElement || document.querySelector('dialog')) return
  if (event.key === 'Escape') location.hash = '#/'
  if (event.key !== '/') return
  event.preventDefault()
  document.querySelector<HTMLElement>('[type=search]')?.focus()
})
// A new address that is pasted over the old one loads nothing.
addEventListener('hashchange', enter)

await enter()
render(<App />, document.body)
