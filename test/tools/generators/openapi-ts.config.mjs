// A client that checks every answer against the description.
export default {
  input: `${process.env.SLUICE_URL}/api/openapi.json`,
  output: './hey',
  plugins: ['@hey-api/client-fetch', 'zod', { name: '@hey-api/sdk', validator: true }, '@hey-api/typescript'],
};
