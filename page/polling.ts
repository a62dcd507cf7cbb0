import { useEffect } from 'preact/hooks'

/** Pause between questions of a page that is hidden: its title must stay true. */
const HIDDEN_MS = 10_000

/**
 * Calls `look` again and again, each time as long after it has ended as it says, and at once when the page is
 * shown again. While the page is hidden only those go on that the title is made of.
 */
export function usePolling(poll: () => Promise<number>, isForTitle: boolean = false): void {
  useEffect(() => {
    let [isOver, isPolling, timer] = [false, false, 0]
    const run = async (): Promise<void> => {
      clearTimeout(timer)
      if (isPolling || (document.hidden && !isForTitle)) return
      isPolling = true
      const waitMs = await poll()
      isPolling = false
      if (!isOver) timer = setTimeout(() => void run(), document.hidden ? HIDDEN_MS : waitMs)
    }
    const shown = (): void => void (document.hidden || run())
    document.addEventListener('visibilitychange', shown)
    void run()
    return () => {
      isOver = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', shown)
    }
  }, [])
}
