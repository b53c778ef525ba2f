// biome-ignore lint/style/noDefaultExport: Vite reads this export
export default { server: { proxy: { '/myelin': 'http://127.0.0.1:8080' } } }
