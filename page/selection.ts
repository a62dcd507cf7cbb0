import { useEffect, useRef, useState } from 'preact/hooks'

/** The entity type, and possibly the entity, that is shown. A new object scrolls to it again. */
export type Selection = { readonly type: string; readonly key?: string }

function readSelection(): Selection | undefined {
  const { type, key } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)))
  return type ? { type, ...(key && { key }) } : undefined
}

/** Returns the reference for the heading of a type, which receives the focus when the type is selected. */
export function useHeading(request: Selection | undefined) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    // The view of a key takes the focus itself.
    if (request === undefined || request.key !== undefined) return
    heading.current?.focus({ preventScroll: true })
    heading.current?.closest('section')?.scrollIntoView()
  }, [request])
  return heading
}

/**
 * Keeps the selection in the URL, so that it can be shared. Keys are users' data, and the fragment
 * keeps them out of the request for the page.
 */
export function useSelection(): [Selection | undefined, (next: Selection) => void] {
  const [selection, setSelection] = useState(readSelection)
  useEffect(() => {
    const follow = (): void => setSelection(readSelection())
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const select = (next: Selection): void => {
    const hash = `#${new URLSearchParams(next)}`
    if (hash !== location.hash) history.pushState(null, '', hash)
    setSelection(next)
  }
  return [selection, select]
}
