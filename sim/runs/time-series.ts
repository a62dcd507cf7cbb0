/** One point of a time series: a virtual second and the value measured for it. */
export type Point = readonly [second: number, value: number]

/** Maximum number of points. A longer run gets a lower resolution instead of using more memory. */
const MAX_POINTS = 2_048

/**
 * A time series that receives one value per second. When it is full, adjacent points are averaged
 * in pairs, which halves the resolution.
 */
export class TimeSeries {
  private samples: Point[] = []
  /** Number of seconds that are averaged into each point. */
  private secondsPerPoint = 1
  private sum = 0
  private count = 0

  add(second: number, value: number): void {
    this.sum += value
    if (++this.count < this.secondsPerPoint) return
    this.samples.push([second, this.sum / this.count])
    this.sum = this.count = 0
    if (this.samples.length < MAX_POINTS) return
    this.samples = this.samples
      .filter((_, i) => i % 2 === 1)
      .map(([at, later], i) => [at, (later + this.samples[2 * i][1]) / 2])
    this.secondsPerPoint *= 2
  }

  get points(): readonly Point[] {
    return this.samples
  }
}
