export function formatFile(path: string, text: string): Promise<string>
