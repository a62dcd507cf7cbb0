<script setup>
import { onMounted, onUnmounted, ref } from 'vue'
import './playground.css'

const container = ref()
let stop = () => {}
onMounted(async () => {
  const { mountPlayground } = await import('./playground.js')
  // The user may have navigated away while the module was loading.
  if (container.value) stop = mountPlayground(container.value)
})
onUnmounted(() => stop())
</script>

<template>
  <div ref="container" class="gyre"></div>
</template>
