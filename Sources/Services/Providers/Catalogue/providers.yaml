# The providers that AMAS knows, in the order in which it asks them. Nothing here is active by itself: name a provider in
# your own configuration, and what you do not write is taken from here.
#
#   providers:
#     - id: groq                          # the key is in GROQ_API_KEY
#     - {id: openai, model: gpt-5.6-sol, input_usd_per_million_tokens: 4, output_usd_per_million_tokens: 20}
#
# Models and prices change every few months. To use newer ones before the next release, copy this file
# (`amas config providers`), change it, and give its path as `providers_catalogue`.
#
# Prices are US dollars for a million tokens, as of November 2026. `deprecated_after` is the day on which a vendor takes
# a model away, where it has said so. Prices and `context_tokens` hold for the model named here. What it supports (`tools`,
# `stop`, `images` and so on) also holds for other models whose name starts with `model_family`.

# 1: premium speed

- id: cerebras
  tier: 1
  dialect: openai
  base_url: https://api.cerebras.ai/v1
  model: gpt-oss-120b
  api_key_env: CEREBRAS_API_KEY
  input_usd_per_million_tokens: 0.35
  output_usd_per_million_tokens: 0.75
  context_tokens: 131072
  # The whole limit counts against the tokens a minute before the answer begins: keep it tight.
  max_output_tokens: 4096
  output_limit_field: max_completion_tokens
  format_with_tools: false

# Paid by credits, here at what others take for the model; the trial allows about 40 requests a minute.
- id: nvidia
  tier: 1
  dialect: openai
  base_url: https://integrate.api.nvidia.com/v1
  model: openai/gpt-oss-120b
  api_key_env: NVIDIA_API_KEY
  input_usd_per_million_tokens: 0.35
  output_usd_per_million_tokens: 0.75
  context_tokens: 131072
  requests_per_minute: 40

- id: groq
  tier: 1
  dialect: openai
  base_url: https://api.groq.com/openai/v1
  model: openai/gpt-oss-120b
  api_key_env: GROQ_API_KEY
  input_usd_per_million_tokens: 0.15
  output_usd_per_million_tokens: 0.60
  context_tokens: 131072
  output_limit_field: max_completion_tokens
  format_with_tools: false

# 2

- id: deepseek
  tier: 2
  dialect: openai
  base_url: https://api.deepseek.com
  model: deepseek-v4-flash
  api_key_env: DEEPSEEK_API_KEY
  input_usd_per_million_tokens: 0.30
  output_usd_per_million_tokens: 1.20
  json_schema: false
  replay_reasoning: true
  cached_input_usd_per_million_tokens: 0.006
  model_family: deepseek-v4
  tool_choice: auto
  reasoning_tokens: 16000

# Has a key of its own, apart from Mistral's.
- id: codestral
  tier: 2
  dialect: openai
  base_url: https://codestral.mistral.ai/v1
  model: codestral-latest
  api_key_env: CODESTRAL_API_KEY
  input_usd_per_million_tokens: 0.30
  output_usd_per_million_tokens: 0.90
  context_tokens: 128000
  seed_field: random_seed
  stream_usage: false
  required_tool_choice: any
  tool_call_ids: nine_characters
  cached_input_usd_per_million_tokens: 0.03
  images: false

# Most accounts may have one request at a time for each model.
- id: glm
  tier: 2
  dialect: openai
  base_url: https://api.z.ai/api/paas/v4
  model: glm-5.3
  api_key_env: ZAI_API_KEY
  input_usd_per_million_tokens: 1.40
  output_usd_per_million_tokens: 4.40
  context_tokens: 1000000
  concurrent_requests: 1
  json_schema: false
  cached_input_usd_per_million_tokens: 0.26
  reasoning_tokens: 16000

- id: gemini
  tier: 2
  dialect: gemini
  base_url: https://generativelanguage.googleapis.com/v1beta
  model: gemini-3.8-flash
  embedding_model: gemini-embedding-001
  api_key_env: GEMINI_API_KEY
  input_usd_per_million_tokens: 0.75
  output_usd_per_million_tokens: 3.75
  # It thinks in silence.
  first_byte_timeout_seconds: 300
  cached_input_usd_per_million_tokens: 0.075
  embedding_usd_per_million_tokens: 0.15
  model_family: gemini-3
  images: true
  format_with_tools: true
  reasoning_tokens: 16000

- id: grok
  tier: 2
  dialect: openai
  base_url: https://api.x.ai/v1
  model: grok-4.7
  api_key_env: XAI_API_KEY
  input_usd_per_million_tokens: 2
  output_usd_per_million_tokens: 6
  # It thinks in silence.
  first_byte_timeout_seconds: 300
  cached_input_usd_per_million_tokens: 0.5
  long_prompt_tokens: 200000
  long_prompt_input_usd_per_million_tokens: 4
  long_prompt_output_usd_per_million_tokens: 12
  model_family: grok-4
  stop: false
  images: true
  reasoning_tokens: 16000

# 3: enterprise

- id: cohere
  tier: 3
  dialect: cohere
  base_url: https://api.cohere.com/v2
  model: command-a-03-2025
  embedding_model: embed-v4.0
  api_key_env: COHERE_API_KEY
  input_usd_per_million_tokens: 2.50
  output_usd_per_million_tokens: 10
  embedding_usd_per_million_tokens: 0.12

# 4: fallbacks

# The limits are those of an account that has paid nothing yet.
- id: kimi
  tier: 4
  dialect: openai
  base_url: https://api.moonshot.ai/v1
  model: kimi-k3
  api_key_env: MOONSHOT_API_KEY
  input_usd_per_million_tokens: 3
  output_usd_per_million_tokens: 15
  context_tokens: 1000000
  requests_per_minute: 3
  concurrent_requests: 1
  json_schema: false
  replay_reasoning: true
  cached_input_usd_per_million_tokens: 0.3
  model_family: kimi-k
  sampling: false
  tool_choice: required
  images: true
  reasoning_tokens: 16000

- id: qwen
  tier: 4
  dialect: openai
  base_url: https://dashscope-intl.aliyuncs.com/compatible-mode/v1
  model: qwen3.8-max
  api_key_env: DASHSCOPE_API_KEY
  input_usd_per_million_tokens: 2
  output_usd_per_million_tokens: 6
  json_schema: false
  cached_input_usd_per_million_tokens: 0.25
  images: true
  reasoning_tokens: 16000

# Open weights without a host of their own. Reached through OpenRouter, so that it does not fail together with Groq and
# Cerebras. The price is that of the dearest host.
- id: gpt-oss
  tier: 4
  dialect: openai
  base_url: https://openrouter.ai/api/v1
  model: openai/gpt-oss-120b
  api_key_env: OPENROUTER_API_KEY
  input_usd_per_million_tokens: 0.35
  output_usd_per_million_tokens: 0.75
  context_tokens: 131072

# A model that nobody has used for a while is loaded first.
- id: chutes
  tier: 4
  dialect: openai
  base_url: https://llm.chutes.ai/v1
  model: deepseek-ai/DeepSeek-V3.2-TEE
  api_key_env: CHUTES_API_KEY
  input_usd_per_million_tokens: 1
  output_usd_per_million_tokens: 1
  first_byte_timeout_seconds: 60
  total_timeout_seconds: 120

# 5: standard

- id: openai
  tier: 5
  dialect: openai
  base_url: https://api.openai.com/v1
  model: gpt-5.6-luna
  embedding_model: text-embedding-3-small
  api_key_env: OPENAI_API_KEY
  input_usd_per_million_tokens: 0.20
  output_usd_per_million_tokens: 1.20
  # It thinks in silence.
  first_byte_timeout_seconds: 300
  output_limit_field: max_completion_tokens
  sampling: false
  cached_input_usd_per_million_tokens: 0.02
  long_prompt_tokens: 272000
  long_prompt_input_usd_per_million_tokens: 0.4
  long_prompt_output_usd_per_million_tokens: 1.8
  embedding_usd_per_million_tokens: 0.02
  embedding_tokens: true
  model_family: gpt-5.6
  responses: true
  developer_role: true
  stop: false
  reasoning_effort_with_tools: none
  format_with_tools: true
  images: true
  pdfs: true
  reasoning_tokens: 16000

- id: anthropic
  tier: 5
  dialect: anthropic
  base_url: https://api.anthropic.com/v1
  model: claude-haiku-5-5
  api_key_env: ANTHROPIC_API_KEY
  input_usd_per_million_tokens: 0.10
  output_usd_per_million_tokens: 0.50
  sampling: false
  cached_input_usd_per_million_tokens: 0.01
  long_prompt_tokens: 100000
  long_prompt_input_usd_per_million_tokens: 0.5
  long_prompt_output_usd_per_million_tokens: 2.5
  format_with_tools: true
  images: true

- id: mistral
  tier: 5
  dialect: openai
  base_url: https://api.mistral.ai/v1
  model: mistral-large-latest
  embedding_model: mistral-embed
  api_key_env: MISTRAL_API_KEY
  input_usd_per_million_tokens: 0.70
  output_usd_per_million_tokens: 2.10
  context_tokens: 1000000
  seed_field: random_seed
  stream_usage: false
  required_tool_choice: any
  tool_call_ids: nine_characters
  cached_input_usd_per_million_tokens: 0.07
  embedding_usd_per_million_tokens: 0.1
  embedding_base64: false
  images: true

# 6: local

# `ollama pull phi3:3.8b` first. The context is what the server keeps in memory for each request.
- id: ollama
  tier: 6
  dialect: ollama
  base_url: http://localhost:11434
  model: phi3:3.8b
  embedding_model: nomic-embed-text
  context_tokens: 8192
  first_byte_timeout_seconds: 60
  total_timeout_seconds: 300
  model_family: phi3
  tools: false
  images: false
  reasoning_tokens: 0
