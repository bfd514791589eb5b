// Prints the tokens a second that llama.cpp samples, with its own sampler and no other language in the loop.
// A second number leaves out the time of the sampler, which draws on one thread.
//
// usage: llama_sample MODEL.gguf THREADS SEQUENCES PROMPT NEW RUNS f16|bf16|f32 flash|plain
// The best of RUNS, or of fewer once 5 seconds have passed. The last two choose the KV cache's type and the form of attention.
#include <llama.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void log_errors(enum ggml_log_level level, const char *text, void *unused) {
    (void)unused;
    if (level == GGML_LOG_LEVEL_ERROR) fputs(text, stderr);
}

static void append(llama_batch *batch, llama_token token, int position, int sequence, bool needs_logits) {
    int i = batch->n_tokens++;
    batch->token[i] = token;
    batch->pos[i] = position;
    batch->n_seq_id[i] = 1;
    batch->seq_id[i][0] = sequence;
    batch->logits[i] = needs_logits;
}

typedef struct {
    double total, decoding;
} Seconds;

// The time for `count` new tokens after random prompts.
static Seconds sample(struct llama_context *context, int sequences, int prompt, int count) {
    int vocabulary = llama_vocab_n_tokens(llama_model_get_vocab(llama_get_model(context)));
    struct llama_sampler *sampler = llama_sampler_chain_init(llama_sampler_chain_default_params());
    llama_sampler_chain_add(sampler, llama_sampler_init_dist(1));
    llama_batch batch = llama_batch_init(sequences * prompt, 0, 1);
    llama_memory_clear(llama_get_memory(context), false);
    for (int s = 0; s < sequences; s++)
        for (int i = 0; i < prompt; i++) append(&batch, 1 + rand() % (vocabulary - 1), i, s, i == prompt - 1);
    int64_t start = llama_time_us(), decoding = 0;
    for (int step = 0; step < count; step++) {
        int64_t before = llama_time_us();
        if (llama_decode(context, batch) != 0) exit(1);
        llama_synchronize(context);
        decoding += llama_time_us() - before;
        batch.n_tokens = 0;
        for (int s = 0; s < sequences; s++)
            append(&batch, llama_sampler_sample(sampler, context, step == 0 ? (s + 1) * prompt - 1 : s), prompt + step, s, true);
    }
    Seconds seconds = {(double)(llama_time_us() - start) / 1e6, (double)decoding / 1e6};
    llama_batch_free(batch);
    llama_sampler_free(sampler);
    return seconds;
}

int main(int count, char **arguments) {
    if (count != 9) return fputs("error: llama_sample takes eight arguments; see the top of its source\n", stderr), 2;
    int sequences = atoi(arguments[3]), prompt = atoi(arguments[4]), new = atoi(arguments[5]), runs = atoi(arguments[6]);
    llama_log_set(log_errors, NULL);
    llama_backend_init();
    struct llama_model *model = llama_model_load_from_file(arguments[1], llama_model_default_params());
    if (!model) return 1;
    struct llama_context_params settings = llama_context_default_params();
    settings.n_threads = settings.n_threads_batch = atoi(arguments[2]);
    settings.n_seq_max = (uint32_t)sequences;
    settings.n_ctx = (uint32_t)(sequences * (prompt + new));
    settings.n_batch = (uint32_t)(sequences * prompt);
    const char *type = arguments[7];
    settings.type_k = settings.type_v = !strcmp(type, "f16") ? GGML_TYPE_F16 : !strcmp(type, "bf16") ? GGML_TYPE_BF16 : GGML_TYPE_F32;
    settings.flash_attn_type = !strcmp(arguments[8], "flash") ? LLAMA_FLASH_ATTN_TYPE_ENABLED : LLAMA_FLASH_ATTN_TYPE_DISABLED;
    struct llama_context *context = llama_init_from_model(model, settings);
    if (!context) return 1;
    sample(context, 1, 1, 2);  // Brings the weights into memory.
    Seconds best = {1e30, 1e30};
    double total = 0;
    for (int run = 0; run < runs && total < 5; run++) {
        Seconds seconds = sample(context, sequences, prompt, new);
        total += seconds.total;
        if (seconds.total < best.total) best = seconds;
    }
    printf("%f %f\n", sequences * new / best.total, sequences * new / best.decoding);
    llama_free(context);
    llama_model_free(model);
    return 0;
}
