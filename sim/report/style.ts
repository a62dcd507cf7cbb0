/**
 * The stylesheet of the reports. It supports light and dark mode, and screens as narrow as 360
 * pixels.
 */
export const STYLE: string = `
:root { color-scheme: light dark; --ink: #1d2329; --paper: #fff; --faint: #566; --line: #ccd2d8;
  --c0: #1769aa; --c1: #b5530c; --c2: #2c7a39; --c3: #7a3e9d;
  --suspect: #d99a00; --faulty: #c81e1e; --fault: #6f9dc9; --lane: #eef1f4; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e9ec; --paper: #14181c; --faint: #a4aeb7;
  --line: #3a434b; --c0: #6db3f2; --c1: #f0a160; --c2: #7fca8c; --c3: #c79ae8; --faulty: #f05252;
  --fault: #4d7fae; --lane: #20262c; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 64rem; padding: 1rem; background: var(--paper); color: var(--ink);
  font: 1rem/1.5 system-ui, sans-serif; }
h1 { font-size: 1.3rem; margin: 0 0 .5rem; border-left: .4rem solid var(--faulty); padding-left: .6rem;
  overflow-wrap: anywhere; }
h1.pass { border-color: var(--c2); } h2 { font-size: 1.05rem; margin: 2rem 0 .5rem; }
nav { margin-top: 2rem; display: flex; flex-wrap: wrap; gap: .25rem 1rem; } a { color: var(--c0); }
:focus-visible { outline: 3px solid var(--c1); outline-offset: 2px; }
table { border-collapse: collapse; font-size: .9rem; }
th, td { text-align: left; vertical-align: top; padding: .2rem 1rem .2rem 0;
  border-bottom: 1px solid var(--line); }
td:last-child { min-width: 12rem; } td:nth-child(2) { white-space: nowrap; }
#tried td { white-space: normal; } #tried thead { display: none; }
.scroll { overflow-x: auto; } .good { color: var(--c2); }
pre { font-size: .8rem; border: 1px solid var(--line);
  padding: .5rem; overflow-x: auto; margin: 0 0 .3rem; }
button { font: inherit; font-size: .85rem; padding: .15rem .6rem; }
.lead { font-size: 1.15rem; margin: .6rem 0; }
.alarm { border: 2px solid var(--faulty); padding: 0 1rem .6rem; margin: 1rem 0; }
.alarm h2 { margin-top: .6rem; color: var(--faulty); } .alarm p { margin: .4rem 0; }
.alarm li { overflow-wrap: anywhere; white-space: pre-wrap; } .alarm ul { margin: 0; padding-left: 1.2rem; }
.alarm summary { overflow-wrap: anywhere; } .alarm details details { margin-left: 1rem; }
.log { display: flex; flex-direction: column-reverse; max-height: 26rem; overflow: auto;
  border: 1px solid var(--line); } .log table { font: .8rem/1.4 ui-monospace, monospace; }
.log td { border: 0; padding: 0 .5rem; } .log td:first-child { text-align: right; white-space: nowrap; }
.log td:last-child { width: 100%; min-width: 0; white-space: pre-wrap; overflow-wrap: anywhere; }
.log .event { position: sticky; top: 0; background: var(--lane); font-weight: 600; }
.log .process { font-weight: 600; } .log td:nth-child(2) { color: var(--node); }
.n0 { --node: var(--c0); } .n1 { --node: var(--c1); } .n2 { --node: var(--c2); } .n3 { --node: var(--c3); }
.bad { color: var(--faulty); }
.figure { display: grid; grid-template-columns: minmax(0, 18rem) minmax(0, 1fr); gap: .2rem 1.5rem;
  padding: .7rem 0; border-bottom: 1px solid var(--line); font-size: .9rem; }
.figure .hint { display: block; font-size: .8rem; overflow-wrap: anywhere; } .figure p { margin: .2rem 0 0; }
@media (max-width: 40rem) { .figure { grid-template-columns: minmax(0, 1fr); } }
svg.spread { display: block; width: 100%; height: 3rem; background: var(--lane); }
svg.spread rect { fill: var(--c0); } svg.spread line { stroke: var(--c2); stroke-width: 2;
  vector-effect: non-scaling-stroke; stroke-dasharray: 5 3; } svg.spread line.above { stroke: var(--faulty); }
.hint { color: var(--faint); font-size: .9rem; }
.track { display: grid; grid-template-columns: minmax(5rem, 22%) 1fr; gap: .5rem; align-items: center;
  min-height: 1.5rem; font-size: .8rem; line-height: 1.2; margin: 2px 0; }
#states .track { min-height: 1rem; } .track > span { text-align: right; overflow-wrap: anywhere; }
.lane { position: relative; align-self: stretch; min-height: 1rem; overflow: hidden;
  background: var(--lane); }
.lane i { position: absolute; top: 0; bottom: 0; min-width: 2px; background: var(--fault); }
.lane i.suspect { background: var(--suspect); } .lane i.faulty { background: var(--faulty); }
.lane i.suspect, .lane i.faulty { opacity: calc(.25 + .75 * var(--share)); } .lane i.fault { min-width: 4px; }
.lane i.slots { --tone: var(--c0); display: grid; align-items: center;
  background: linear-gradient(to top, color-mix(in srgb, var(--tone) 50%, var(--paper))
    max(3px, 100% * var(--share)), transparent 0); }
.contested b { display: none; }
.lane i.dual, .lane i.contested { --tone: var(--faulty); } .lane i.unowned { --tone: var(--suspect); }
.lane i.transit { --tone: var(--faint); } 
.lane b { position: relative; z-index: 1; container-type: inline-size; text-align: center; font-style: normal; font-weight: 400; }
@container (max-width: 1.6rem) { .lane b span { display: none; } }
.ring { position: relative; } .total > span { font-weight: 600; } .total + :not(.total) { margin-top: .6rem; }
.track.guides { position: absolute; inset: 0; margin: 0; pointer-events: none; } .guides .lane { background: none; }
.lane i.guide { background: none; border-left: 1px dashed var(--ink); }
.dense .lane { min-height: 2px; } .dense b { display: none; }
.dense i.slots { background: color-mix(in srgb, var(--tone) calc(10% + 60% * var(--share)), var(--lane)); }
.dense i.contested { background: var(--faulty); }
.lane i[hidden] { display: none; }
.scale b { font-weight: 400; color: var(--faint); }
.scale b[style] { position: absolute; translate: -50%; white-space: nowrap; }
.scale div { position: relative; display: flex; justify-content: space-between; }
.legend span { padding-left: .4rem; margin-right: .8rem; border-left: 1rem solid; }
.legend .suspect { border-color: var(--suspect); } .legend .faulty { border-color: var(--faulty); }
.charts { display: grid; gap: 1rem; } .charts > div { min-width: 0; }
.u-legend th, .u-legend td { border: 0; min-width: 0; padding: 0 .2rem; }
.u-title { font-size: .9rem; font-weight: 600; } .u-legend { font-size: .8rem; }
svg.causes { display: block; width: 100%; min-width: 40rem; height: auto; font-size: 12px; }
svg text { fill: var(--faint); } svg text.name { text-anchor: end; } svg text.kind { font-size: 10px; }
svg text.failed { fill: var(--faulty); font-weight: 600; }
svg text.subject { fill: var(--c1); font-weight: 600; }
line.node { stroke: var(--line); } line.failed { stroke: var(--faulty); } line.subject { stroke: var(--c1); }
line.message { stroke: var(--c0); stroke-width: 1.2; } marker path { fill: var(--c0); }
circle.bad { fill: var(--faulty); }
`
