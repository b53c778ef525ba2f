// The kernels of one field in WGSL, the language of WebGPU. It has no integers of 64 bits, so limbs are multiplied
// in halves. The arithmetic is that of field-module.ts.

import type { PrimeField } from '../prime-field.ts'
import { type KernelName, kernelNames, kernels, limbsOf } from './kernels.ts'

export const workgroupCells = 64

const arithmetic = `
struct Wide { limbs: Number, carry: u32 }
fn plus(a: Number, b: Number) -> Wide {
  var r: Wide;
  for (var i = 0; i < limbs; i++) {
    let s = a[i] + b[i];
    r.limbs[i] = s + r.carry;
    r.carry = u32(s < a[i]) + u32(r.limbs[i] < s);
  }
  return r;
}
fn minus(a: Number, b: Number) -> Wide {
  var r: Wide;
  for (var i = 0; i < limbs; i++) {
    let d = a[i] - b[i];
    r.limbs[i] = d - r.carry;
    r.carry = u32(a[i] < b[i]) + u32(d < r.carry);
  }
  return r;
}
fn plusProduct(sum: Number, a: Number, factor: u32) -> Wide {
  var r: Wide;
  let f = vec2u(factor & 0xffff, factor >> 16);
  for (var i = 0; i < limbs; i++) {
    let low = (a[i] & 0xffff) * f;
    let high = (a[i] >> 16) * f;
    let first = high.x + (low.x >> 16);
    let second = low.y + (first & 0xffff);
    let s = a[i] * factor + sum[i];
    r.limbs[i] = s + r.carry;
    r.carry = high.y + (first >> 16) + (second >> 16) + u32(s < sum[i]) + u32(r.limbs[i] < s);
  }
  return r;
}
fn reduced(a: Wide) -> Number {
  let less = minus(a.limbs, prime);
  return select(less.limbs, a.limbs, less.carry > a.carry);
}
fn fieldAdd(a: Number, b: Number) -> Number { return reduced(plus(a, b)); }
fn fieldSubtract(a: Number, b: Number) -> Number {
  let d = minus(a, b);
  return plus(d.limbs, prime * d.carry).limbs;
}
fn fieldMultiply(a: Number, b: Number) -> Number {
  var sum: Wide;
  for (var i = 0; i < limbs; i++) {
    let more = plusProduct(sum.limbs, a, b[i]);
    let even = plusProduct(more.limbs, prime, 0 - more.limbs.x);
    for (var j = 1; j < limbs; j++) { sum.limbs[j - 1] = even.limbs[j]; }
    let s = more.carry + even.carry;
    sum.limbs[limbs - 1] = s + sum.carry;
    sum.carry = u32(s < more.carry) + u32(sum.limbs[limbs - 1] < s);
  }
  return reduced(sum);
}`

/**
 * Returns a shader with an entry point `run_NAME` for each kernel. The grid of a step has the cells that run side by
 * side, and then how many places along the first axis each of them handles in turn.
 */
export function fieldShader({ bytes, modulus }: PrimeField): string {
  return `
alias Number = vec${bytes / 4}u;
const limbs = ${bytes / 4};
const prime = Number(${limbsOf(modulus, bytes).join(', ')});
struct Step { grid: vec4i, operands: array<vec4i, 3> }
@group(0) @binding(0) var<storage, read_write> memory: array<Number>;
@group(0) @binding(1) var<uniform> now: Step;
${arithmetic}${kernelNames.map(entryOf).join('')}`
}

function entryOf(name: KernelName): string {
  const lines: string[] = []
  const call = (operation: string) => (a: string, b: string) =>
    `v${lines.push(`let v${lines.length + 1} = field${operation}(${a}, ${b});`)}`
  const operations = { add: call('Add'), subtract: call('Subtract'), multiply: call('Multiply') }
  const place = (operand: number) => `memory[dot(now.operands[${operand}], at)]`
  const results = kernels[name](operations, place(0), place(1), place(2))
  return `
@compute @workgroup_size(${workgroupCells})
fn run_${name}(@builtin(global_invocation_id) id: vec3u, @builtin(num_workgroups) groups: vec3u) {
  let cell = i32(id.y * groups.x * ${workgroupCells} + id.x);
  let line = cell / now.grid.x;
  if (line >= now.grid.y * now.grid.z) { return; }
  for (var turn = 0; turn < now.grid.w; turn++) {
    let at = vec4i(1, cell % now.grid.x + turn, line % now.grid.y, line / now.grid.y);
    ${lines.join(' ')}
    ${results.map((value, operand) => `${place(operand)} = ${value};`).join(' ')}
  }
}`
}
