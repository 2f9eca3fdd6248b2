/* CRC-32C with the CPU's instruction, for which GraalVM has no intrinsic. See HardwareCrc32c. */
#include <stdint.h>
#include <string.h>

#ifdef __aarch64__
#include <arm_acle.h>
#define ADD_WORD __crc32cd
#define ADD_BYTE __crc32cb
#else
#include <nmmintrin.h>
#include <wmmintrin.h>
#define ADD_WORD _mm_crc32_u64
#define ADD_BYTE _mm_crc32_u8
#endif

static inline uint64_t word_at(const uint8_t *bytes) {
  uint64_t word;
  memcpy(&word, bytes, 8);
  return word;
}

#ifndef __aarch64__
#define LANE_BYTES 168
/* x^(8n - 33) modulo the polynomial, in reflected bit order, for n = LANE_BYTES and twice that. */
#define ONE_LANE 0x1b3d8f29u
#define TWO_LANES 0xa60ce07bu

/* Returns what the CRC becomes after the factor's n bytes of zeros. */
__attribute__((target("pclmul"))) static inline uint64_t shift(uint64_t crc, uint32_t factor) {
  return ADD_WORD(0, _mm_cvtsi128_si64(_mm_clmulepi64_si128(_mm_cvtsi64_si128(crc), _mm_cvtsi64_si128(factor), 0)));
}

/* The instruction takes three cycles, but one can start in each. So three lanes are summed side by side, and then joined. */
__attribute__((target("pclmul"))) static uint64_t add_lanes(uint64_t first, const uint8_t *bytes) {
  uint64_t second = 0, third = 0;
  for (int at = 0; at < LANE_BYTES; at += 8) {
    first = ADD_WORD(first, word_at(bytes + at));
    second = ADD_WORD(second, word_at(bytes + LANE_BYTES + at));
    third = ADD_WORD(third, word_at(bytes + 2 * LANE_BYTES + at));
  }
  return shift(first, TWO_LANES) ^ shift(second, ONE_LANE) ^ third;
}
#endif

/* Continues a CRC without inverting it, as java.util.zip.CRC32C does between its calls. */
uint32_t kvorum_crc32c(uint32_t crc, const uint8_t *bytes, int32_t length) {
  uint64_t sum = crc;
#ifdef LANE_BYTES
  for (; length >= 3 * LANE_BYTES; bytes += 3 * LANE_BYTES, length -= 3 * LANE_BYTES) {
    sum = add_lanes(sum, bytes);
  }
#endif
  for (; length >= 8; bytes += 8, length -= 8) {
    sum = ADD_WORD(sum, word_at(bytes));
  }
  for (; length > 0; bytes++, length--) {
    sum = ADD_BYTE(sum, *bytes);
  }
  return sum;
}
