version: v2
plugins:
  - local: protoc-gen-go
    out: .
    opt: [module=github.com/sluice-project/sluice/proto]
  - local: protoc-gen-go-grpc
    out: .
    opt: [module=github.com/sluice-project/sluice/proto]
  - local: protoc-gen-grpc-gateway
    out: gateway
    opt: [module=github.com/sluice-project/sluice/proto/sluicev1, standalone=true, grpc_api_configuration=sluice/v1/operator.http.yaml]
  - local: protoc-gen-openapiv2
    out: sluicev1
    opt: [grpc_api_configuration=sluice/v1/operator.http.yaml, allow_merge=true, merge_file_name=openapi, json_names_for_fields=false]
