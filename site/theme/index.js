// The theme's own fonts would add 140 kB to the home page.
import DefaultTheme from 'vitepress/theme-without-fonts'
import './custom.css'
import Playground from './playground.vue'

export default {
  extends: DefaultTheme,
  enhanceApp({ app }) {
    app.component('Playground', Playground)
  },
}
