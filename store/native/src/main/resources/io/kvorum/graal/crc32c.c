/* CRC-32C with the CPU's instruction, for which GraalVM has no intrinsic. See HardwareCrc32c. */
#include <stdint.h>
#include <string.h>

#ifdef __aarch64__
#include <arm_acle.h>
#define ADD_WORD __crc32cd
#define ADD_BYTE __crc32cb
#else
#include <nmmintrin.h>
#define ADD_WORD _mm_crc32_u64
#define ADD_BYTE _mm_crc32_u8
#endif

/* Continues a CRC without inverting it, as java.util.zip.CRC32C does between its calls. */
uint32_t kvorum_crc32c(uint32_t crc, const uint8_t *bytes, int32_t length) {
  uint64_t sum = crc;
  for (; length >= 8; bytes += 8, length -= 8) {
    uint64_t word;
    memcpy(&word, bytes, 8);
    sum = ADD_WORD(sum, word);
  }
  for (; length > 0; bytes++, length--) {
    sum = ADD_BYTE(sum, *bytes);
  }
  return sum;
}
